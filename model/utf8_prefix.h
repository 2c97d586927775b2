// Shortens UTF-8 text without cutting a character in two. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace stator::model {

// The longest prefix of `text` that has at most `bytes_max` bytes and consists of whole characters.
inline std::string_view utf8_prefix(std::string_view text, size_t bytes_max) {
  size_t size = std::min(text.size(), bytes_max);
  while (size > 0 && size < text.size() && (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U) --size;
  return text.substr(0, size);
}

}  // namespace stator::model
