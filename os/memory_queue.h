// MemoryQueue: a budget for work that waits for its memory instead of being refused. Work is admitted in order of arrival while
// the budget is not full, so the last one may exceed it, and no size waits for ever. Thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "os/memory_budget.h"
#include "os/mutex.h"

namespace stator::os {

class MemoryQueue;

// One holder's bytes, which are given back when it ends. One thread at a time.
class MemoryLease {
 public:
  explicit MemoryLease(std::shared_ptr<MemoryQueue> queue) : queue_(std::move(queue)) {}
  MemoryLease(const MemoryLease&) = delete;
  MemoryLease& operator=(const MemoryLease&) = delete;
  ~MemoryLease() { resize(0); }

  // Never fails: if it grows beyond the budget, later work waits. If it shrinks, waiting work may be admitted within this call.
  void resize(uint64_t bytes) {
    if (bytes != bytes_) change(bytes);
  }
  uint64_t bytes() const { return bytes_; }

 private:
  void change(uint64_t bytes);

  const std::shared_ptr<MemoryQueue> queue_;
  uint64_t bytes_ = 0;
};
using MemoryLeasePtr = std::shared_ptr<MemoryLease>;

class MemoryQueue : public std::enable_shared_from_this<MemoryQueue> {
 public:
  using Admitted = std::function<void(MemoryLeasePtr)>;
  explicit MemoryQueue(uint64_t bytes_max) : budget_(bytes_max) {}

  // Calls `admitted` now, or later on a thread that frees memory, so it should only hand the work to its own thread. Callers
  // bound the queue by waiting for one admission before they ask for the next.
  void reserve(uint64_t bytes, Admitted admitted);
  const MemoryBudget& budget() const { return budget_; }

 private:
  friend class MemoryLease;
  void admit_waiting();

  MemoryBudget budget_;
  Mutex mutex_;
  std::deque<std::pair<uint64_t, Admitted>> waiting_ GUARDED_BY(mutex_);
  bool admitting_ GUARDED_BY(mutex_) = false;
};

}  // namespace stator::os
