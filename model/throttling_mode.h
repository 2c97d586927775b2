// The values of --throttling and of the tag stator:throttling (docs/operate/throttling.md). Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

namespace stator::model {

enum class ThrottlingMode : uint8_t { kOff, kOn, kStrict };

constexpr std::string_view throttling_mode_name(ThrottlingMode mode) {
  if (mode == ThrottlingMode::kOff) return "off";
  return mode == ThrottlingMode::kOn ? "on" : "strict";
}

constexpr std::optional<ThrottlingMode> parse_throttling_mode(std::string_view name) {
  for (const ThrottlingMode mode : {ThrottlingMode::kOff, ThrottlingMode::kOn, ThrottlingMode::kStrict}) {
    if (name == throttling_mode_name(mode)) return mode;
  }
  return std::nullopt;
}

}  // namespace stator::model
