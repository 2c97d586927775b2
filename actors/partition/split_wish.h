// SplitWish: where the leader of a partition would have it split because it is large. Group 0's leader hears of it with the
// reports, and decides. Any thread.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>

namespace stator::actors {

class SplitWish {
 public:
  // Now and then. True: it has become too large, and nobody has looked yet where it would be split; then found() follows.
  bool look(uint64_t now_micros, uint64_t bytes_max, uint64_t bytes) {
    std::lock_guard lock(mutex_);
    if (bytes_max == 0 || bytes < bytes_max) {
      large_at_.clear();
      return false;
    }
    if (!large_at_.empty() || now_micros < look_again_) return false;
    look_again_ = now_micros + kLookAgainMicros;
    return true;
  }
  // Empty: it cannot be split.
  void found(std::string at) {
    std::lock_guard lock(mutex_);
    large_at_ = std::move(at);
  }
  // It has split.
  void forget() {
    std::lock_guard lock(mutex_);
    large_at_.clear();
    look_again_ = 0;
  }
  // The first key of the new half; empty: no wish.
  std::string at() const {
    std::lock_guard lock(mutex_);
    return large_at_;
  }

 private:
  static constexpr uint64_t kLookAgainMicros = 60'000'000;

  mutable std::mutex mutex_;
  std::string large_at_;  // by mutex_, as is the next
  uint64_t look_again_ = 0;
};

}  // namespace stator::actors
