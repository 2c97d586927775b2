// AES-256-GCM and HMAC-SHA-256 of OpenSSL (master_key.h).
#include "model/master_key.h"

#include <openssl/evp.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "model/assert.h"
#include "model/digest.h"
#include "model/text.h"

namespace stator::model {
namespace {

constexpr char kSealFormat = 1;
constexpr size_t kIdBytes = 8;
constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;
constexpr size_t kHeadBytes = 1 + kIdBytes + kNonceBytes;

using Mac = std::array<unsigned char, 32>;

struct FreeCipher {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

Mac mac(std::string_view key, std::string_view text) {
  Mac out;
  std::ranges::copy(hmac_sha256(key, text), out.begin());
  return out;
}

std::string_view view(const Mac& bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }

// Unlike the API's decoder, this one ignores the bits that the padding cuts off. Existing key files may have them set.
std::optional<std::string> from_base64(std::string_view text) {
  if (text.empty() || text.size() % 4 != 0) return std::nullopt;
  std::string out(text.size() / 4 * 3, '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()), bytes_of(text), static_cast<int>(text.size()));
  if (size < 0) return std::nullopt;
  const size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  out.resize(static_cast<size_t>(size) - padding);
  return out;
}

bool is_text(std::string_view bytes) {
  return std::ranges::all_of(bytes, [](char c) { return (c >= ' ' && c <= '~') || c == '\n' || c == '\r' || c == '\t'; });
}

}  // namespace

MasterKeys::Key MasterKeys::key_of(std::string_view bytes) {
  STATOR_ASSERT(bytes.size() == kKeyBytes, "a master key has 32 bytes");
  return {hex_of(view(mac(bytes, "stator key id")).substr(0, kIdBytes)), mac(bytes, "stator seal"), mac(bytes, "stator nonce"),
          mac(bytes, "stator derive")};
}

MasterKeys MasterKeys::of_bytes(std::string_view bytes) { return MasterKeys(Keys{key_of(bytes)}); }

Result<MasterKeys, std::string> MasterKeys::parse(std::string_view text) {
  // Text of 32 characters is a password, or half a key.
  if (text.size() == kKeyBytes && !is_text(text)) return of_bytes(text);
  Keys keys;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trimmed(text.substr(0, end), " \t\r");
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const std::string which = "key " + std::to_string(keys.size() + 1);
    auto bytes = from_hex(line);
    if (!bytes) bytes = from_base64(line);
    if (!bytes) return Failure(which + " is neither hex digits nor base64; `openssl rand -hex 32` makes one");
    if (bytes->size() != kKeyBytes)
      return Failure(which + " has " + std::to_string(bytes->size()) + " bytes, not 32; `openssl rand -hex 32` makes one");
    if (keys.size() == kKeysMax) return Failure("there are more than " + std::to_string(kKeysMax) + " keys");
    keys.push_back(key_of(*bytes));
  }
  if (keys.empty()) return Failure(std::string("there is no key; `openssl rand -hex 32` makes one"));
  return MasterKeys(std::move(keys));
}

std::string MasterKeys::seal(std::string_view secret, std::string_view place) const {
  const std::shared_ptr<const Keys> keys = shared_->load();
  const Key& key = keys->front();
  const Mac nonce = mac({reinterpret_cast<const char*>(key.nonces.data()), key.nonces.size()},
                        std::to_string(place.size()) + ":" + std::string(place) + std::string(secret));
  std::string out(1, kSealFormat);
  out += *from_hex(key.id);
  out += view(nonce).substr(0, kNonceBytes);
  out.resize(kHeadBytes + secret.size() + kTagBytes);
  auto* text = reinterpret_cast<unsigned char*>(out.data()) + kHeadBytes;
  const std::unique_ptr<EVP_CIPHER_CTX, FreeCipher> context(EVP_CIPHER_CTX_new());
  int size = 0;
  const bool done = context &&
                    EVP_EncryptInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, key.cipher.data(), nonce.data()) == 1 &&
                    EVP_EncryptUpdate(context.get(), nullptr, &size, bytes_of(place), static_cast<int>(place.size())) == 1 &&
                    EVP_EncryptUpdate(context.get(), text, &size, bytes_of(secret), static_cast<int>(secret.size())) == 1 &&
                    EVP_EncryptFinal_ex(context.get(), text + secret.size(), &size) == 1 &&
                    EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, text + secret.size()) == 1;
  STATOR_ASSERT(done, "OpenSSL offers AES-256-GCM");
  return out;
}

Result<std::string, std::string> MasterKeys::open(std::string_view sealed, std::string_view place) const {
  if (sealed.size() < kHeadBytes + kTagBytes || sealed.front() != kSealFormat)
    return Failure(std::string("the sealed secret is damaged, or of a later version"));
  const std::string id = hex_of(sealed.substr(1, kIdBytes));
  const std::shared_ptr<const Keys> keys = shared_->load();
  const auto key = std::ranges::find(*keys, id, &Key::id);
  if (key == keys->end()) {
    return Failure("the secret is sealed with master key " + id + ", and this process has " + keys->front().id +
                   ": give it that master key, too");
  }
  const std::string_view nonce = sealed.substr(1 + kIdBytes, kNonceBytes);
  const std::string_view text = sealed.substr(kHeadBytes, sealed.size() - kHeadBytes - kTagBytes);
  std::string tag(sealed.substr(sealed.size() - kTagBytes));
  std::string secret(text.size(), '\0');
  auto* out = reinterpret_cast<unsigned char*>(secret.data());
  const std::unique_ptr<EVP_CIPHER_CTX, FreeCipher> context(EVP_CIPHER_CTX_new());
  int size = 0;
  const bool ready = context &&
                     EVP_DecryptInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, key->cipher.data(), bytes_of(nonce)) == 1 &&
                     EVP_DecryptUpdate(context.get(), nullptr, &size, bytes_of(place), static_cast<int>(place.size())) == 1 &&
                     EVP_DecryptUpdate(context.get(), out, &size, bytes_of(text), static_cast<int>(text.size())) == 1 &&
                     EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) == 1;
  STATOR_ASSERT(ready, "OpenSSL offers AES-256-GCM");
  if (EVP_DecryptFinal_ex(context.get(), out + text.size(), &size) != 1)
    return Failure(std::string("the sealed secret was altered, or belongs elsewhere"));
  return secret;
}

bool MasterKeys::has(std::string_view id) const {
  const std::shared_ptr<const Keys> keys = shared_->load();
  return std::ranges::find(*keys, id, &Key::id) != keys->end();
}

std::vector<std::string> MasterKeys::ids() const {
  const std::shared_ptr<const Keys> keys = shared_->load();
  std::vector<std::string> ids;
  for (const Key& key : *keys) ids.push_back(key.id);
  return ids;
}

std::string MasterKeys::id_of(std::string_view sealed) {
  return sealed.size() > kHeadBytes ? hex_of(sealed.substr(1, kIdBytes)) : std::string();
}

bool MasterKeys::is_current(std::string_view sealed) const { return id_of(sealed) == id(); }

std::vector<std::string> MasterKeys::derive(std::string_view purpose) const {
  const std::shared_ptr<const Keys> keys = shared_->load();
  std::vector<std::string> secrets;
  for (const Key& key : *keys) secrets.emplace_back(view(mac(view(key.derivations), purpose)));
  return secrets;
}

}  // namespace stator::model
