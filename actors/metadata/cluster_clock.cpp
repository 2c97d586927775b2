// Follows the median of the peers' clocks.
#include "actors/metadata/cluster_clock.h"

#include "actors/runtime/clock.h"
#include "os/wall_clock.h"

namespace stator::actors {

// A node that starts learns its peers' clocks within this time.
constexpr uint64_t kFirstContactMicros = 10'000'000;

void ClusterClock::forget(model::NodeId peer) {
  const os::MutexLock lock(mutex_);
  clocks_.forget(peer);
}

void ClusterClock::record(model::NodeId peer, uint64_t wall_clock_micros) {
  if (!peer || wall_clock_micros == 0) return;
  const os::MutexLock lock(mutex_);
  clocks_.heard(peer, static_cast<int64_t>(wall_clock_micros), static_cast<int64_t>(steady_micros()));
  adjust();
}

bool ClusterClock::set() {
  const os::MutexLock lock(mutex_);
  return adjust();
}

std::vector<model::TimeSpan> ClusterClock::runs() {
  const os::MutexLock lock(mutex_);
  adjust();
  return clock_runs_.runs();
}

bool ClusterClock::adjust() {
  const int64_t steady = static_cast<int64_t>(steady_micros()), wall = static_cast<int64_t>(os::system_clock_micros());
  const int64_t right = clocks_.right_time(wall, steady);
  set_wall_clock(right, steady);
  // A clock that the peers reject right after the start has stamped nothing, so its correction is no jump.
  const std::vector<model::TimeSpan>& runs = clock_runs_.runs();
  if (right != wall && runs.size() == 1 && runs.front().to.micros < runs.front().from.micros + kFirstContactMicros)
    clock_runs_ = {};
  clock_runs_.observe(right, steady);
  return clocks_.astray(wall, steady);
}

}  // namespace stator::actors
