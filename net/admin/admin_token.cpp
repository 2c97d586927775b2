// A token in a file (admin_token.h).
#include "net/admin/admin_token.h"

#include <openssl/crypto.h>
#include <spdlog/spdlog.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "net/http/http_message.h"

namespace stator::net {
namespace {

constexpr size_t kTokenBytesMax = 4096;

}  // namespace

AdminToken::AdminToken(std::string path) : path_(std::move(path)), watch_({path_}) {
  if (auto token = read(path_)) token_ = std::move(*token);
}

model::Result<std::string, std::string> AdminToken::read(const std::string& path) {
  std::ifstream file(path);
  std::string text(kTokenBytesMax, '\0');
  if (file) file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file && !file.eof()) return model::Failure("cannot read " + path + ": " + std::strerror(errno));
  text.resize(static_cast<size_t>(file.gcount()));
  constexpr const char* kBlanks = " \t\r\n";
  text.erase(0, text.find_first_not_of(kBlanks));
  text.erase(text.find_last_not_of(kBlanks) + 1);
  if (text.empty()) return model::Failure(path + " holds no token");
  if (text.find_first_of(kBlanks) != std::string::npos)
    return model::Failure(path + " holds more than a token: it must contain one word");
  return text;
}

bool AdminToken::is_in(std::string_view authorization) {
  if (watch_.changed()) {
    auto token = read(path_);
    if (token) {
      token_ = std::move(*token);
    } else {
      spdlog::warn("the token has changed and cannot be used; the one of before stays: {}", token.error());
    }
  }
  constexpr std::string_view kScheme = "Bearer ";
  if (token_.empty() || !equals_ignoring_case(authorization.substr(0, kScheme.size()), kScheme)) return false;
  const std::string_view given = authorization.substr(kScheme.size());
  return given.size() == token_.size() && CRYPTO_memcmp(given.data(), token_.data(), token_.size()) == 0;
}

}  // namespace stator::net
