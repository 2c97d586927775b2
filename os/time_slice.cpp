// The C library of Debian 12 has no wrapper for sched_setattr(), and the kernel's header for it conflicts with <sched.h>.
#include "os/time_slice.h"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

namespace stator::os {
namespace {

// The first version of the kernel's struct sched_attr.
struct SchedulingAttributes {
  uint32_t size = sizeof(SchedulingAttributes);
  uint32_t policy = 0;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t runtime_nanos = 0;
  uint64_t deadline_nanos = 0;
  uint64_t period_nanos = 0;
};

constexpr uint64_t kShortSliceNanos = 100'000;  // the shortest that the kernel accepts
constexpr uint64_t kResetOnFork = 1;            // SCHED_FLAG_RESET_ON_FORK
constexpr std::chrono::milliseconds kCountedMin{200};

// Zero stands for the kernel's default.
void set_time_slice(uint64_t nanos) {
  SchedulingAttributes attributes;
  // A policy or a nice value that the operator has chosen is kept.
  if (::syscall(SYS_sched_getattr, 0, &attributes, sizeof attributes, 0) != 0 || attributes.policy != SCHED_OTHER) return;
  attributes.runtime_nanos = nanos;
  // Pools start their threads on demand, and those must not inherit the slice. The flag would also take a negative nice value
  // away.
  if (attributes.nice >= 0) attributes.flags |= kResetOnFork;
  (void)::syscall(SYS_sched_setattr, 0, &attributes, 0);
}

}  // namespace

void TimeSlice::adjust(Clock::time_point now) {
  const std::chrono::duration<double> counted = now - counted_since_;
  if (counted < kCountedMin) return;
  counted_since_ = now;
  const bool wants_short = static_cast<double>(std::exchange(events_, 0)) <= busy_rate_ * counted.count();
  if (std::exchange(is_short_, wants_short) != wants_short) set_time_slice(wants_short ? kShortSliceNanos : 0);
}

}  // namespace stator::os
