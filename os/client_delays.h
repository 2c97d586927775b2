// ClientDelays counts the requests of clients, and those among them that were late. A request is late if it has waited for other
// work (RequestTrace::add_wait). The time that its own work takes does not count, so its size and its route do not matter.
// Lock-free.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "model/work.h"

namespace stator::os {

class ClientDelays {
 public:
  static constexpr std::chrono::milliseconds kToleratedWait{1};

  void add(std::chrono::microseconds waited) { count(waited > kToleratedWait); }
  // A server error counts as late, because an overloaded node refuses requests quickly.
  void add_failure() { count(true); }
  // Returns the counts since the previous call.
  model::LateRequests take() {
    const uint64_t counts = counts_.exchange(0, std::memory_order_relaxed);
    return {.late = counts >> 32U, .all = counts & UINT32_MAX};
  }

 private:
  void count(bool late) { counts_.fetch_add((uint64_t{late} << 32U) + 1, std::memory_order_relaxed); }

  std::atomic<uint64_t> counts_{0};  // late requests in the upper half, and all in the lower one
};

}  // namespace stator::os
