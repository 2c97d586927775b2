// Substring search for texts that clients choose. std::string::find can take the product of the two lengths. Pure.
#pragma once

#include <cstring>
#include <string_view>

namespace stator::model {

// The position of the first `part` in `text`, or npos. Takes time linear in their lengths.
inline size_t find_text(std::string_view text, std::string_view part) {
  if (part.empty()) return 0;
  if (part.size() > text.size()) return std::string_view::npos;
  const auto* found = static_cast<const char*>(memmem(text.data(), text.size(), part.data(), part.size()));
  return found == nullptr ? std::string_view::npos : static_cast<size_t>(found - text.data());
}

}  // namespace stator::model
