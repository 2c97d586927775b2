// The access key and its secret are MACs as well, each with a word of its own before the text.
#include "api/access/session.h"

#include "api/json.h"
#include "api/record_codec.h"
#include "api/signature.h"
#include "model/digest.h"

namespace stator::access {
namespace {

constexpr size_t kMacBytes = std::tuple_size_v<model::Sha256>;
constexpr size_t kSecretLetters = 40;
constexpr size_t kIdLetters = 16;

std::string mac(std::string_view key, std::string_view purpose, std::string_view text) {
  return std::string(model::view_of(model::hmac_sha256(key, std::string(purpose).append("\n").append(text))));
}

TemporaryKey key_of(const std::string& text, std::string_view key) {
  return {"ASIA" + id_letters(mac(key, "id", text).substr(0, kIdLetters)),
          api::json::base64(mac(key, "secret", text)).substr(0, kSecretLetters),
          api::json::base64(text + mac(key, "token", text))};
}

void session_fields(api::json::Fields& field, Session& session) {
  field("Role", session.role);
  field("User", session.user);
  field("Name", session.name);
  field("Policy", session.policy);
  field.as<uint64_t>("Issued", session.issued, api::json::kStrict);
  field.as<uint64_t>("Expires", session.expires, api::json::kStrict);
  field("Random", session.random);
  field("Identities", session.identities, api::json::kCoerce);
}

}  // namespace

std::string id_letters(std::string_view bytes) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  std::string out;
  for (const char c : bytes) out.push_back(kLetters[static_cast<uint8_t>(c) % kLetters.size()]);
  return out;
}

std::string encode_session(const Session& session) { return api::json::encode(session, session_fields); }

std::optional<Session> decode_session(std::string_view text) { return api::json::decode(text, session_fields); }

TemporaryKey issue(const Session& session, std::string_view key) { return key_of(encode_session(session), key); }

std::optional<KnownSession> recognise(std::string_view token, std::string_view key) {
  if (key.empty() || token.empty() || !api::json::is_base64(token)) return std::nullopt;
  std::string text = api::json::unbase64(token);
  if (text.size() <= kMacBytes) return std::nullopt;
  const std::string given = text.substr(text.size() - kMacBytes);
  text.resize(text.size() - kMacBytes);
  if (!api::is_same_signature(given, mac(key, "token", text))) return std::nullopt;
  auto session = decode_session(text);
  if (!session) return std::nullopt;
  return KnownSession{std::move(*session), key_of(text, key)};
}

}  // namespace stator::access
