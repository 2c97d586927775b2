// A token in a file (admin_token.h).
#include "net/admin/admin_token.h"

#include <openssl/crypto.h>
#include <spdlog/spdlog.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "model/digest.h"
#include "model/text.h"
#include "net/http/http_message.h"

namespace stator::net {
namespace {

constexpr size_t kTokenBytesMax = 4096;

bool is_same_secret(std::string_view given, std::string_view secret) {
  return given.size() == secret.size() && CRYPTO_memcmp(given.data(), secret.data(), secret.size()) == 0;
}

}  // namespace

std::string token_proof(std::string_view token, Prover prover, std::string_view nonce) {
  const std::string text = (prover == Prover::kClient ? "admin client " : "admin server ") + std::string(nonce);
  return model::hex_of(model::view_of(model::hmac_sha256(token, text)));
}

AdminToken::AdminToken(std::string path) : path_(std::move(path)) {
  if (auto token = read(path_)) token_.set(std::move(*token));
}

model::Result<std::string, std::string> AdminToken::read(const std::string& path) {
  std::ifstream file(path);
  std::string text(kTokenBytesMax, '\0');
  if (file) file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file && !file.eof()) return model::Failure("cannot read " + path + ": " + std::strerror(errno));
  text.resize(static_cast<size_t>(file.gcount()));
  constexpr const char* kBlanks = " \t\r\n";
  text = std::string(model::trimmed(text, kBlanks));
  if (text.empty()) return model::Failure(path + " holds no token");
  if (text.find_first_of(kBlanks) != std::string::npos)
    return model::Failure(path + " holds more than a token: it must contain one word");
  return text;
}

model::Result<void, std::string> AdminToken::reload(const AdminToken* other) {
  auto token = read(path_);
  if (!token) return model::Failure(token.error());
  if (*token == text()) return {};
  if (other != nullptr && *token == other->text())
    return model::Failure(path_ + " holds the same token as " + other->path_ + "; make another one");
  token_.set(std::move(*token));
  spdlog::info("the token was reloaded file={}", path_);
  return {};
}

std::optional<std::string> AdminToken::answer_proof(std::string_view nonce, std::string_view proof) const {
  const std::string token = text();
  if (token.empty() || !is_same_secret(proof, token_proof(token, Prover::kClient, nonce))) return std::nullopt;
  return token_proof(token, Prover::kServer, nonce);
}

bool AdminToken::is_in(std::string_view authorization) const {
  const std::string token = text();
  constexpr std::string_view kScheme = "Bearer ";
  if (token.empty() || !model::equals_ignoring_case(authorization.substr(0, kScheme.size()), kScheme)) return false;
  return is_same_secret(authorization.substr(kScheme.size()), token);
}

}  // namespace stator::net
