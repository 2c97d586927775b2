// For tests whose threads are real.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

namespace stator::tests {

// Waits for a condition that another thread brings about. False after `limit`: a test that waits so long has failed.
inline bool eventually(const std::function<bool()>& condition, std::chrono::seconds limit = std::chrono::seconds(60)) {
  auto end = std::chrono::steady_clock::now() + limit;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return true;
}

}  // namespace stator::tests
