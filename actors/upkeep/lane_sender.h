// LaneSender: carries the lanes of a global table's partition while this node serves it (cluster/regions/partition_lanes.h,
// docs/internals/regions.md). It reads their batches on a reader's thread, sends them, and logs the checkpoints. It takes no
// turns with the other tasks of the upkeep: a batch leaves as soon as a write is applied.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "actors/upkeep/index_feeder.h"
#include "actors/upkeep/tombstone_counter.h"
#include "actors/upkeep/upkeep_task.h"
#include "cluster/regions/partition_lanes.h"

namespace stator::actors {

struct LaneOutcome;

class LaneSender : public UpkeepTask {
 public:
  static bool is_needed(const model::Table& table);
  // REQUIRES: is_needed(), as do the methods. observe() comes first. `feeder` outlives this.
  LaneSender(const LedPartition& partition, const cluster::Replica& replica, IndexFeeder& feeder);

  void observe();
  UpkeepTime due() const;
  void tick();
  cluster::PartitionReport report() const;

 private:
  void update_view();
  void start_batches();
  void end_batch(cluster::Lane& lane, const LaneOutcome& outcome);
  void log_outcome(const cluster::Lane& lane, const LaneOutcome& outcome);

  IndexFeeder& feeder_;
  os::Pacer pacer_{services_.background, os::BackgroundClass::kJob};  // of resyncs
  TombstoneCounter tombstones_{partition_, replica_};
  UpkeepTime ticked_{};
  cluster::AppliedView view_;
  uint32_t schema_version_ = 0;  // with which the lanes were configured
  uint32_t range_epoch_ = 0;
  cluster::EntryPlace handed_;  // an entry that was handed to the applier: its stamp counts once it is applied
  std::optional<cluster::PartitionLanes> lanes_;
  std::optional<raft::Index> index_goal_;      // of a new replica: its indexes must have the writes up to here
  std::map<std::string, std::string> errors_;  // by region, as logged last
};

}  // namespace stator::actors
