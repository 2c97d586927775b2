// Reads the usual form of a number in 64-bit arithmetic. A vector has thousands of them. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "model/byte_order.h"

namespace stator::model {

// Its magnitude is digits / 10^decimals.
struct ShortDecimal {
  uint64_t digits = 0;
  size_t decimals = 0;
  size_t length = 0;  // of the text that was read; 0 if there is no number
  bool negative = false;
};

// Returns the value of the eight characters at `text` if all are digits. Each step combines neighbours, first bytes, then pairs.
inline std::optional<uint64_t> read_eight_digits(const char* text) {
  constexpr uint64_t kEachByte = 0x0101010101010101;
  uint64_t value = load_little_endian<uint64_t>(text) ^ (kEachByte * '0');
  if (((value | (value + kEachByte * 6)) & (kEachByte * 0xF0)) != 0) return std::nullopt;
  value = (value * 10 + (value >> 8U)) & 0x00FF00FF00FF00FF;
  value = (value * 100 + (value >> 16U)) & 0x0000FFFF0000FFFF;
  return (value * 10'000 + (value >> 32U)) & 0xFFFFFFFF;
}

// Reads as much of `text` as has the form -123.456 and fits. What it reads is a valid Number.
inline ShortDecimal read_short_decimal(std::string_view text) {
  constexpr size_t kLengthMax = 32;
  constexpr uint64_t kExtensibleMax = (UINT64_MAX - 9) / 10;
  text = text.substr(0, kLengthMax);
  ShortDecimal out{.negative = text.starts_with('-')};
  auto at = static_cast<size_t>(out.negative);
  const auto read_digits = [&] {
    const size_t first = at;
    for (; at < text.size() && text[at] >= '0' && text[at] <= '9' && out.digits <= kExtensibleMax; ++at)
      out.digits = 10 * out.digits + static_cast<uint64_t>(text[at] - '0');
    return at - first;
  };
  if (read_digits() == 0) return {};
  if (at < text.size() && text[at] == '.') {
    const size_t first = ++at;
    for (; at + 8 <= text.size() && out.digits < kExtensibleMax / 10'000'000; at += 8) {
      const auto eight = read_eight_digits(&text[at]);
      if (!eight) break;
      out.digits = 100'000'000 * out.digits + *eight;
    }
    read_digits();
    out.decimals = at - first;
  }
  out.length = at;
  return out;
}

}  // namespace stator::model
