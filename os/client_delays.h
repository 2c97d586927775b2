// ClientDelays counts the requests of clients, and those among them that were late. It has no fixed target for latency, because
// a distant zone or a slow disk is not the fault of background work. Instead it learns what each kind of request usually takes.
// Lock-free; concurrent updates of an estimate may be lost.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "model/work.h"

namespace stator::os {

struct TimedRequest {
  uint64_t kind = 0;  // is equal for requests that do the same work on the same route
  uint64_t bytes = 0;
  std::chrono::microseconds queued{};  // never counts as usual
  std::chrono::microseconds served{};  // waiting for disks and for other nodes
};

class ClientDelays {
 public:
  void add(const TimedRequest& request, std::chrono::steady_clock::time_point now);
  // A server error counts as late, because an overloaded node refuses requests quickly.
  void add_failure() { count(true); }
  // Returns the counts since the previous call.
  model::LateRequests take();

 private:
  static constexpr unsigned kSlotBits = 12;
  struct Estimate {
    std::atomic<uint32_t> micros{0};
    std::atomic<uint32_t> period{0};  // in which it last changed
  };

  void count(bool late) { counts_.fetch_add((uint64_t{late} << 32U) + 1, std::memory_order_relaxed); }

  std::array<Estimate, size_t{1} << kSlotBits> usual_{};
  std::atomic<uint64_t> counts_{0};  // late requests in the upper half, and all in the lower one
};

}  // namespace stator::os
