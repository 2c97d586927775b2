// RecordMemory: the memory of the records that one trigger or Kinesis destination has read on a node and not delivered yet. Its
// shards wait for room in the order of their arrival. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <utility>

#include "consumers/call_slots.h"
#include "os/fair_budget.h"
#include "os/mutex.h"
#include "os/retry.h"

namespace stator::consumers {

class RecordMemory {
 public:
  // A shard with so little never waits.
  static constexpr uint64_t kUncountedBytes = uint64_t{32} * 1024;
  // A record is in the shard's list, in the event, and in the request that carries the event.
  static constexpr uint64_t kCopies = 3;

  // Without a budget there is always room.
  explicit RecordMemory(std::shared_ptr<os::FairBudget> budget = nullptr) : budget_(std::move(budget)) {}

  // The part of one shard, sized by the JSON of its records. One thread at a time.
  class Part {
   public:
    explicit Part(RecordMemory& memory) : memory_(memory) {}
    Part(const Part&) = delete;
    Part& operator=(const Part&) = delete;
    ~Part() { resize(0); }

    void resize(uint64_t bytes) { change(bytes, /*required=*/true); }
    // Fails if there is no room, or if other shards wait for it.
    bool try_resize(uint64_t bytes) { return (counted(bytes) <= held_ || memory_.waiting_ == 0) && change(bytes, false); }
    // Blocks until it has the room, or until a stop is requested. REQUIRES: it holds nothing, so that waits form no cycle.
    void wait_for(uint64_t bytes, const std::stop_token& stop) {
      constexpr std::chrono::milliseconds kPause{5};
      ++memory_.waiting_;
      const CallSlots::Slot first(memory_.turn_, stop);
      while (!stop.stop_requested() && !change(bytes, false)) (void)os::sleep_for(kPause, stop);
      --memory_.waiting_;
    }
    bool delays_others() const { return held_ != 0 && memory_.waiting_ != 0; }

   private:
    static uint64_t counted(uint64_t bytes) { return bytes <= kUncountedBytes ? 0 : kCopies * bytes; }

    bool change(uint64_t bytes, bool required) {
      const uint64_t after = counted(bytes);
      if (after == held_ || !memory_.budget_) return true;
      const os::MutexLock lock(memory_.mutex_);
      if (!required && after > held_ && !memory_.budget_->admits(memory_.held_, after - held_)) return false;
      memory_.held_ += after - held_;
      memory_.budget_->change(std::exchange(held_, after), after);
      return true;
    }

    RecordMemory& memory_;
    uint64_t held_ = 0;
  };

 private:
  const std::shared_ptr<os::FairBudget> budget_;
  CallSlots turn_{1};
  std::atomic<uint32_t> waiting_{0};
  os::Mutex mutex_;
  uint64_t held_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::consumers
