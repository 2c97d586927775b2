// ClusterClock: sets the time of the process (runtime/clock.h) from its own clock and those of its peers. It belongs to no actor,
// because a peer's time must count before that peer's first message is handled. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "actors/metadata/peer_state.h"
#include "model/clock_runs.h"
#include "os/mutex.h"

namespace stator::actors {

class ClusterClock {
 public:
  explicit ClusterClock(PeerTable& peers) : peers_(peers) {}

  // For the link's thread.
  void record(model::NodeId peer, uint64_t wall_clock_micros);
  // Sets the time, and finds out whether the system's clock is skewed.
  void check();
  // At the last check, the system's clock was more than a second off the peers'.
  bool is_skewed() const { return skewed_; }
  // The times that the process's clock has shown, up to now.
  std::vector<model::TimeSpan> runs();

 private:
  bool adjust() REQUIRES(mutex_);

  PeerTable& peers_;
  std::atomic<bool> skewed_{false};
  os::Mutex mutex_;
  model::ClockRuns clock_runs_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
