// How a message shows a URL that a user gave. Pure.
#pragma once

#include <string>
#include <string_view>

namespace stator::net {

// Errors go to logs and bug reports, and a URL may have a password or a token. A password may contain any of the separators.
inline std::string without_credentials(std::string_view url) {
  const size_t query = url.find_first_of("?#"), at = url.rfind('@');
  if (at == std::string_view::npos) return std::string(url.substr(0, query)) + (query == std::string_view::npos ? "" : "?...");
  return query < at ? "..." : "...@" + without_credentials(url.substr(at + 1));
}

}  // namespace stator::net
