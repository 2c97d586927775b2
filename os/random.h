// The system's randomness, which no other file reads. It comes from the kernel's cryptographic generator, so it is fit for keys
// and nonces. Each call is a system call: code that needs many numbers and no secrecy seeds a generator with one. Thread-safe.
#pragma once

#include <sys/random.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "model/assert.h"

namespace stator::os {

// Ends the process if the kernel refuses, because no caller could safely continue with predictable bytes.
inline void fill_random(std::span<std::byte> bytes) {
  while (!bytes.empty()) {
    const ssize_t got = ::getrandom(bytes.data(), bytes.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    STATOR_ASSERT(got > 0, "the system has random numbers");
    bytes = bytes.subspan(static_cast<size_t>(got));
  }
}

inline std::string random_bytes(size_t count) {
  std::string bytes(count, '\0');
  fill_random(std::as_writable_bytes(std::span(bytes)));
  return bytes;
}

// `T` is an integer, or an array of integers.
template <typename T>
T random() {
  T value{};
  fill_random(std::as_writable_bytes(std::span(&value, 1)));
  return value;
}

}  // namespace stator::os
