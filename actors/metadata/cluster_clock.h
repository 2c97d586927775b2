// ClusterClock: sets the time of the process (runtime/clock.h) from its own clock and those of its peers. It belongs to no actor,
// because a peer's time must count before that peer's first message is handled. Thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/metadata/clock_watch.h"
#include "model/clock_runs.h"
#include "os/mutex.h"

namespace stator::actors {

class ClusterClock {
 public:
  void record(model::NodeId peer, uint64_t wall_clock_micros);
  // The node has left the cluster.
  void forget(model::NodeId peer);
  // Sets the time, and returns whether the system's clock is skewed.
  bool set();
  // The times that the process's clock has shown, up to now.
  std::vector<model::TimeSpan> runs();

 private:
  bool adjust() REQUIRES(mutex_);

  os::Mutex mutex_;
  cluster::ClockWatch clocks_ GUARDED_BY(mutex_);
  model::ClockRuns clock_runs_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
