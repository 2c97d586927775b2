// StageMeter: how long a step takes in each stage that uses this node's disk. A busy Raft log is timed at no cost. Otherwise a
// probe takes the step. For the metadata actor; never blocks, except in stop().
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "actors/node/node_storage.h"
#include "actors/runtime/blocking_pool.h"
#include "cluster/metadata/health_judge.h"
#include "os/published.h"
#include "storage/log/sync_times.h"

namespace stator::actors {

class StageMeter {
 public:
  explicit StageMeter(const NodeStorage& storage) : storage_(storage) {}

  // A stage has no figure unless a step is running or has just ended.
  model::PerStage<cluster::StageSample> sample() const;
  // Checks the free space in the background, and starts the probes that are `wanted`. An idle log is also probed now and then.
  void refresh(const model::PerStage<bool>& wanted);
  // Call it before the store closes.
  void stop();

 private:
  // Each has its own thread, so that one that hangs does not hide the other stages.
  struct Probe {
    explicit Probe(std::string thread_name) : pool(std::move(thread_name), 1) {}
    // On the pool's thread. If `must_succeed`, a step that fails counts as running until a later one succeeds.
    void time(const std::function<storage::Result<void>()>& step, bool must_succeed);

    os::Published<storage::SyncTimes> times;
    bool failed = false;  // belongs to the pool's thread
    BlockingPool pool;
  };

  storage::SyncTimes log_times() const;

  const NodeStorage& storage_;
  uint64_t read_seed_ = 0;
  Probe syncs_{"disk-probe"};
  Probe reads_{"read-probe"};
  Probe writes_{"write-probe"};
};

}  // namespace stator::actors
