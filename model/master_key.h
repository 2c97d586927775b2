// MasterKeys: seals the secrets that Stator stores (users' secret keys, the keys of encryption at rest), and opens them again.
// Where the keys come from is for server/settings/master_key_source.h. Pure; any thread.
//
//   sealed   format u8 = 1 | key id, 8 bytes | nonce, 12 bytes | AES-256-GCM of the secret | tag, 16 bytes
//
// The nonce is a MAC of what is sealed and of its place, not a random number: no two secrets share one, and sealing stays a
// function of its arguments. Whoever sees two sealed secrets of one place can tell whether they are equal, and nothing else.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/result.h"

namespace stator::model {

class MasterKeys {
 public:
  static constexpr size_t kKeyBytes = 32;
  static constexpr size_t kKeysMax = 16;  // of before: they open what is not resealed yet

  // What a file, a variable or a command gives: keys as 64 hex digits or in base64, a line each, or one key as 32 bytes. The
  // first one seals; all of them open. The error says what is wrong, without a part of a key, as in "the first key has 16 bytes,
  // not 32".
  static Result<MasterKeys, std::string> parse(std::string_view text);
  // One key, from a random source. Requires kKeyBytes.
  static MasterKeys of_bytes(std::string_view bytes);

  // Copies share their keys: this replaces those of all of them, while others seal and open.
  void replace(const MasterKeys& newer) { shared_->store(newer.shared_->load()); }

  // 16 hex digits that name the key which seals, and say nothing about it.
  std::string id() const { return shared_->load()->front().id; }

  // The ids of all keys, beginning with the one that seals.
  std::vector<std::string> ids() const;
  // The id of the key that has sealed it; empty if it is damaged.
  static std::string id_of(std::string_view sealed);

  // Whether the key of that name is among them.
  bool has(std::string_view id) const;

  // `place` says whose secret this is, as in "access key AKIA...": it is not stored, and only opens with the same one.
  std::string seal(std::string_view secret, std::string_view place) const;
  // The secret. The error is a sentence: damage, another place, or a key that is not among these, by its id.
  Result<std::string, std::string> open(std::string_view sealed, std::string_view place) const;
  // Whether the key that seals now has sealed it; else it opens only as long as the older key is kept.
  bool is_current(std::string_view sealed) const;

  // A secret of kKeyBytes from each key, in the order of ids(). It reveals neither that key nor the secret of another purpose.
  std::vector<std::string> derive(std::string_view purpose) const;

 private:
  using Bytes = std::array<unsigned char, kKeyBytes>;
  struct Key {
    std::string id;
    Bytes cipher;  // derived, as the next: no key serves two purposes
    Bytes nonces;
    Bytes derivations;
  };
  using Keys = std::vector<Key>;  // at least one
  explicit MasterKeys(Keys keys) : shared_(std::make_shared<Shared>(std::make_shared<const Keys>(std::move(keys)))) {}
  static Key key_of(std::string_view bytes);

  using Shared = std::atomic<std::shared_ptr<const Keys>>;
  std::shared_ptr<Shared> shared_;
};

}  // namespace stator::model
