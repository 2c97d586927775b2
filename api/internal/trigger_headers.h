// Which headers a trigger may send to its webhook. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>

#include "api/internal/trigger.h"
#include "model/text.h"

namespace stator::api {

// Returns why they are refused. It quotes nothing, because a misplaced colon makes a name of a secret.
inline std::optional<std::string> trigger_headers_error(const TriggerHeaders& headers) {
  constexpr size_t kHeadersMax = 10;
  constexpr size_t kBytesMax = 8'192;
  constexpr auto kReserved = std::to_array<std::string_view>({"connection", "content-length", "content-type", "expect", "host",
                                                              "te", "trailer", "transfer-encoding", "upgrade", "user-agent"});
  const auto is_name_character = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_'; };
  std::set<std::string> names;
  size_t bytes = 0;
  for (const auto& [given, value] : headers) {
    const std::string name = model::lower_case(given);
    if (name.empty() || !std::ranges::all_of(name, is_name_character))
      return "a header's name consists of letters, digits, '-' and '_'";
    if (std::ranges::contains(kReserved, name)) return "Stator sets the header " + name + " itself";
    if (!names.insert(name).second) return "a header is given twice";
    if (value.empty() || !std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; }))
      return "a header's value consists of printable ASCII characters, and is not empty";
    bytes += name.size() + value.size();
  }
  if (headers.size() > kHeadersMax || bytes > kBytesMax) return "a trigger has at most 10 headers, of 8,192 bytes together";
  return std::nullopt;
}

}  // namespace stator::api
