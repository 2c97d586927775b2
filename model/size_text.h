// Sizes for people to read. Pure.
#pragma once

#include <array>
#include <cstdio>
#include <string>

namespace stator::model {

// As in "512 bytes", "1.5 KB" and "20 GB". The units are powers of 1,024.
template <class Number>
std::string size_with_unit(Number bytes) {
  constexpr std::array kUnits{"bytes", "KB", "MB", "GB", "TB"};
  auto value = static_cast<double>(bytes);
  size_t unit = 0;
  for (; value >= 1024 && unit + 1 < kUnits.size(); ++unit) value /= 1024;
  std::array<char, 32> text{};
  (void)std::snprintf(text.data(), text.size(), "%.*f %s", value < 10 && unit > 0 ? 1 : 0, value, kUnits[unit]);
  return text.data();
}

}  // namespace stator::model
