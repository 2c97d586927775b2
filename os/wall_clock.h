// The system's wall clock, which no other file reads. It may jump. The timestamps and ages of a node's data must not, so they use
// the clock of actors/runtime/clock.h instead. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>

namespace stator::os {

inline std::chrono::system_clock::time_point system_clock_now() { return std::chrono::system_clock::now(); }

// Microseconds since 1970.
inline uint64_t system_clock_micros() {
  return static_cast<uint64_t>(system_clock_now().time_since_epoch() / std::chrono::microseconds(1));
}

// Seconds since 1970, with their fraction.
inline double system_clock_seconds() { return std::chrono::duration<double>(system_clock_now().time_since_epoch()).count(); }

// Whole seconds since 1970, as of the kernel's last tick. It is cheaper than the others, and may be a few milliseconds behind
// them.
inline int64_t system_clock_coarse_seconds() { return std::time(nullptr); }

}  // namespace stator::os
