// MemoryBudget: the bytes that are held for one purpose, against one bound. A holder takes its part before it keeps the bytes,
// and gives it back when it ends, on any thread. Lock-free.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "model/assert.h"

namespace stator::os {

class MemoryBudget {
 public:
  explicit MemoryBudget(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // False, and nothing taken, where the bound would be crossed.
  bool try_take(uint64_t bytes) {
    const uint64_t before = used_.fetch_add(bytes, std::memory_order_relaxed);
    if (before + bytes <= bytes_max_) return true;
    used_.fetch_sub(bytes, std::memory_order_relaxed);
    return false;
  }
  // For what is there already and cannot be refused (a response): later requests are refused instead.
  void take(uint64_t bytes) { used_.fetch_add(bytes, std::memory_order_relaxed); }
  void give_back(uint64_t bytes) { used_.fetch_sub(bytes, std::memory_order_relaxed); }

  bool has_room(uint64_t bytes) const { return used() + bytes <= bytes_max_; }
  bool is_full() const { return used() >= bytes_max_; }
  // Three quarters are gone.
  bool is_short() const { return used() > bytes_max_ - bytes_max_ / 4; }
  uint64_t used() const { return used_.load(std::memory_order_relaxed); }
  uint64_t bytes_max() const { return bytes_max_; }

 private:
  const uint64_t bytes_max_;
  std::atomic<uint64_t> used_{0};
};

// One holder's share: given back when it goes. It counts as at most seven eighths of the budget, so one large request never keeps
// the small ones out. Not thread-safe; may be moved between threads.
class MemoryCharge {
 public:
  MemoryCharge() = default;
  explicit MemoryCharge(std::shared_ptr<MemoryBudget> budget) : budget_(std::move(budget)) {}
  MemoryCharge(MemoryCharge&& other) noexcept : budget_(std::move(other.budget_)), bytes_(std::exchange(other.bytes_, 0)) {}
  MemoryCharge& operator=(MemoryCharge&& other) noexcept {
    if (this != &other) {
      release();
      budget_ = std::move(other.budget_);
      bytes_ = std::exchange(other.bytes_, 0);
    }
    return *this;
  }
  ~MemoryCharge() { release(); }

  // False, and nothing more taken, where the budget has no room.
  bool try_grow(uint64_t bytes) { return bytes_ + bytes <= budget_->bytes_max() && try_grow_or_alone(bytes); }
  // As try_grow(), but a holder may exceed the whole budget while the others fit into the last eighth. Otherwise a large request
  // would be refused for ever.
  bool try_grow_or_alone(uint64_t bytes) {
    const uint64_t more = counted(bytes_ + bytes) - counted(bytes_);
    if (more != 0 && !budget_->try_take(more)) return false;
    bytes_ += bytes;
    return true;
  }
  void grow(uint64_t bytes) {
    budget_->take(counted(bytes_ + bytes) - counted(bytes_));
    bytes_ += bytes;
  }
  void resize(uint64_t bytes) { bytes >= bytes_ ? grow(bytes - bytes_) : shrink(bytes_ - bytes); }
  void release() {
    if (bytes_ != 0) shrink(bytes_);
  }
  // Requires that it holds so much.
  void shrink(uint64_t bytes) {
    STATOR_ASSERT(bytes <= bytes_, "no more is given back than was taken");
    budget_->give_back(counted(bytes_) - counted(bytes_ - bytes));
    bytes_ -= bytes;
  }
  uint64_t bytes() const { return bytes_; }
  const std::shared_ptr<MemoryBudget>& budget() const { return budget_; }

 private:
  uint64_t counted(uint64_t bytes) const { return std::min(bytes, budget_->bytes_max() - budget_->bytes_max() / 8); }

  std::shared_ptr<MemoryBudget> budget_;
  uint64_t bytes_ = 0;
};

}  // namespace stator::os
