// The number in a data folder's file FORMAT (layout.h): which versions can read what lies there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace stator::storage {

inline constexpr uint32_t kDataFormat = 1;
inline constexpr uint32_t kDataFormatEncrypted = 2;  // files may be encrypted
inline constexpr uint32_t kDataFormatStriped = 3;    // that too; items are in several databases, and the log is in segments

// With `lost_rows` the store has a list of those (storage/engine/lost_rows.h), which older versions would not heed.
inline std::string data_format_text(uint32_t format, bool lost_rows = false) {
  return "stator " + std::to_string(format) + (lost_rows ? " with lost rows\n" : "\n");
}

// Whether a later version may have written this.
inline bool is_later_data_format(std::string_view text) {
  const std::string_view number = text.starts_with("stator ") ? text.substr(7) : std::string_view();
  return number.ends_with('\n') && number.size() > 1 && number.find_first_not_of("0123456789") == number.size() - 1 &&
         (number.size() > 2 || static_cast<uint32_t>(number.front() - '0') > kDataFormatStriped);
}

// nullopt if this version does not know the format.
inline std::optional<uint32_t> parse_data_format(std::string_view text) {
  for (uint32_t format = kDataFormat; format <= kDataFormatStriped; ++format) {
    if (text == data_format_text(format) || text == data_format_text(format, true)) return format;
  }
  return std::nullopt;
}

}  // namespace stator::storage
