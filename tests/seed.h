// The only reader of STATOR_SEED in the C++ tests. harness/seeds.py reads it for the Python tests.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <optional>

namespace stator {

// Returns nothing if the variable is not set, so that each test can have its own default.
inline std::optional<uint64_t> chosen_seed() {
  const char* text = std::getenv("STATOR_SEED");
  if (text == nullptr) return std::nullopt;
  return std::strtoull(text, nullptr, 10);
}

}  // namespace stator
