// FairBudget: a budget for owners that may hold their memory for a long time, such as a trigger whose handler fails. No owner can
// take all of it, and none depends on another to make progress. Lock-free, so owners that ask at once may all be admitted.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace stator::os {

class FairBudget {
 public:
  explicit FairBudget(uint64_t capacity) : capacity_(capacity) {}

  // Whether an owner that has `held` may take `more`: if it holds nothing, or if both together are no more than is free.
  bool admits(uint64_t held, uint64_t more) const { return held == 0 || held + more <= free(); }
  // An owner's bytes have changed. This never fails.
  void change(uint64_t before, uint64_t after) { used_ += after - before; }
  // If it falls below what is used, the owners keep what they have.
  void set_capacity(uint64_t bytes) { capacity_ = bytes; }

  uint64_t used() const { return used_; }
  // What would be free if `returned` were given back.
  uint64_t free(uint64_t returned = 0) const {
    const uint64_t total = capacity_ + returned;
    return total - std::min(total, used());
  }

 private:
  std::atomic<uint64_t> capacity_;
  std::atomic<uint64_t> used_{0};
};

}  // namespace stator::os
