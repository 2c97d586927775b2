// Follows the median of the peers' clocks.
#include "actors/metadata/cluster_clock.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "actors/runtime/clock.h"
#include "os/wall_clock.h"

namespace stator::actors {

// A node that starts learns its peers' clocks within this time.
constexpr uint64_t kFirstContactMicros = 10'000'000;

void ClusterClock::record(model::NodeId peer, uint64_t wall_clock_micros) {
  if (!peer || wall_clock_micros == 0) return;
  const cluster::PeerClock before = peers_.of(peer)->clock;
  peers_.record_clock(peer, static_cast<int64_t>(wall_clock_micros), static_cast<int64_t>(steady_micros()));
  if (peers_.of(peer)->clock == before) return;  // check() follows this node's own clock
  const os::MutexLock lock(mutex_);
  adjust();
}

void ClusterClock::check() {
  bool skewed = false;
  {
    const os::MutexLock lock(mutex_);
    skewed = adjust();
  }
  if (skewed_.exchange(skewed) == skewed) return;
  if (!skewed) return spdlog::info("this node's clock agrees with its peers' again");
  spdlog::error("this node's clock is more than a second off its peers': it leads no partition until the clock is corrected");
}

std::vector<model::TimeSpan> ClusterClock::runs() {
  const os::MutexLock lock(mutex_);
  adjust();
  return clock_runs_.runs();
}

// The snapshot is taken under the lock, so that an older one cannot set the time after a newer one.
bool ClusterClock::adjust() {
  std::vector<int64_t> distances;
  for (const auto peers = peers_.snapshot(); const auto& [id, peer] : *peers) {
    if (const auto distance = peer.clock.distance()) distances.push_back(*distance);
  }
  const cluster::ClockWatch clocks(std::move(distances));
  const int64_t steady = static_cast<int64_t>(steady_micros()), wall = static_cast<int64_t>(os::system_clock_micros());
  const int64_t right = clocks.right_time(wall, steady);
  set_wall_clock(right, steady);
  set_median_clock(clocks.median_time(wall, steady), right);
  // A clock that the peers reject right after the start has stamped nothing, so its correction is no jump.
  const std::vector<model::TimeSpan>& runs = clock_runs_.runs();
  if (right != wall && runs.size() == 1 && runs.front().to.micros < runs.front().from.micros + kFirstContactMicros)
    clock_runs_ = {};
  clock_runs_.observe(right, steady);
  return clocks.is_too_far(wall, steady);
}

}  // namespace stator::actors
