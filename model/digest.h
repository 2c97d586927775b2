// Digests: SHA-256 and its HMAC for signatures, and MD5, by which the service orders items and object stores check what they got.
// Each is of the parts as if they stood one after the other. Pure; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace stator::model {

using Sha256 = std::array<char, 32>;
using Md5 = std::array<char, 16>;

Sha256 sha256(std::initializer_list<std::string_view> parts);
Sha256 hmac_sha256(std::string_view key, std::string_view text);
Md5 md5(std::initializer_list<std::string_view> parts);

// The MD5 of data that comes in pieces.
class Md5Stream {
 public:
  Md5Stream();
  ~Md5Stream();
  void add(std::string_view piece);
  Md5 sum() const;  // of the pieces so far

 private:
  struct Context;
  std::unique_ptr<Context> context_;
};

template <size_t N>
std::string_view view_of(const std::array<char, N>& digest) {
  return {digest.data(), digest.size()};
}
// In lower case.
std::string hex_of(std::string_view bytes);
std::string hex_of(std::span<const uint8_t> bytes);
// Accepts both cases. Returns nothing unless `text` consists of pairs of digits.
std::optional<std::string> from_hex(std::string_view text);

}  // namespace stator::model
