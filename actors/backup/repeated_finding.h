// RepeatedFinding: tells an object of the archive that is lost or damaged from a store that answers wrongly for a while. Work
// that cannot be undone waits until the same was found again and again. One thread at a time.
#pragma once

#include <chrono>
#include <cstdint>

namespace stator::actors {

class RepeatedFinding {
 public:
  // Counts one more bad read, and returns whether there were enough of them, for long enough, without a good one.
  bool confirm() {
    const auto now = std::chrono::steady_clock::now();
    if (count_++ == 0) first_ = now;
    return count_ >= kReadsMin && now - first_ >= kDurationMin;
  }
  void clear() { count_ = 0; }

 private:
  static constexpr uint64_t kReadsMin = 5;
  static constexpr std::chrono::seconds kDurationMin{60};

  uint64_t count_ = 0;
  std::chrono::steady_clock::time_point first_;
};

}  // namespace stator::actors
