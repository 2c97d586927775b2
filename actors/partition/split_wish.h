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
      whole_collection_.clear();
      return false;
    }
    if (!large_at_.empty() || now_micros < look_again_) return false;
    look_again_ = now_micros + kLookAgainMicros;
    return true;
  }
  // `at` is empty if it cannot be split. `whole_collection` is as in FoundSplit (split_finder.h).
  void found(std::string at, std::string whole_collection) {
    std::lock_guard lock(mutex_);
    large_at_ = std::move(at);
    whole_collection_ = std::move(whole_collection);
  }
  // It has split, or what was found no longer suits its table.
  void forget() {
    std::lock_guard lock(mutex_);
    large_at_.clear();
    whole_collection_.clear();
    look_again_ = 0;
  }
  // The first key of the new half; empty: no wish.
  std::string at() const {
    std::lock_guard lock(mutex_);
    return large_at_;
  }
  std::string whole_collection() const {
    std::lock_guard lock(mutex_);
    return whole_collection_;
  }

 private:
  static constexpr uint64_t kLookAgainMicros = 60'000'000;

  mutable std::mutex mutex_;
  std::string large_at_;  // by mutex_, as are the next two
  std::string whole_collection_;
  uint64_t look_again_ = 0;
};

}  // namespace stator::actors
