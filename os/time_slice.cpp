// The C library of Debian 12 has no wrapper for sched_setattr(), and the kernel's header for it conflicts with <sched.h>.
#include "os/time_slice.h"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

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

void shorten_time_slice() { set_time_slice(kShortSliceNanos); }
void restore_time_slice() { set_time_slice(0); }

}  // namespace stator::os
