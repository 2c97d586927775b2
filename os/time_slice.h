// Asks the kernel to run a thread that serves clients as soon as it wakes, ahead of threads that do long work.
#pragma once

#include <chrono>
#include <cstdint>

namespace stator::os {

// Gives its thread a short time slice while that thread has little to do. Since Linux 6.12, such a thread preempts those with
// longer slices. Its share of the CPU stays the same, so it starves no thread that holds a lock. A busy thread has the default
// slice, because it would otherwise preempt whoever brings it work, and get that work in small batches. Nothing happens where the
// kernel ignores or refuses the request.
//
// Only one thread uses an object.
class TimeSlice {
 public:
  using Clock = std::chrono::steady_clock;

  // The thread is busy above so many events a second.
  explicit TimeSlice(double busy_rate) : busy_rate_(busy_rate) {}

  void count(uint64_t events = 1) { events_ += events; }
  // Chooses the slice by the recent events. It may be called at any rate.
  void adjust(Clock::time_point now);
  bool is_short() const { return is_short_; }

 private:
  const double busy_rate_;
  uint64_t events_ = 0;
  Clock::time_point counted_since_;
  bool is_short_ = false;
};

}  // namespace stator::os
