// LaneSender: carries the lanes of a global table's partition while this node leads it (cluster/regions/partition_lanes.h,
// docs/internals/regions.md). It reads their batches on a reader's thread, sends them, and logs the checkpoints. It takes no
// turns with the other jobs of the upkeep: a batch leaves as soon as a write is applied.
//
// Thread-safe. Its lock is taken before IndexFeeder's and BuildPace's, and is never held while LaneServices is called.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "actors/upkeep/index_feeder.h"
#include "actors/upkeep/led_partition.h"
#include "actors/upkeep/tombstone_counter.h"
#include "cluster/regions/partition_lanes.h"

namespace stator::actors {

class LaneSender : public std::enable_shared_from_this<LaneSender> {
 public:
  LaneSender(std::shared_ptr<const LedPartition> partition, std::shared_ptr<IndexFeeder> feeder);

  // As PartitionUpkeep's.
  void observe(const cluster::Replica& replica, model::SpaceId space);
  void tick();
  void stop();

  // An encoded PartitionReport; empty unless this node leads the partition and its table is global.
  std::string report() const;

 private:
  // One leadership.
  struct Leading {
    uint64_t number = 0;  // batches of earlier leaderships are ignored
    raft::Term term = 0;
    model::SpaceId space;
    std::shared_ptr<const model::Table> table;
    cluster::AppliedView view;
    uint32_t range_epoch = 0;
    cluster::EntryPlace handed;  // an entry that was handed to the applier: its stamp counts once it is applied
    std::optional<cluster::PartitionLanes> lanes;
    std::shared_ptr<TombstoneCounter> tombstones;
    std::optional<raft::Index> index_goal;  // of a new replica: its indexes must have the writes up to here
    cluster::LaneSummary published;
    std::map<uint16_t, std::string> errors;  // by member, as logged last
  };
  struct Batch {
    uint64_t leadership = 0;
    model::SpaceId space;
    std::shared_ptr<const model::Table> table;
    cluster::BatchPlan plan;
  };
  enum class Read : uint8_t { kDone, kOverrun, kFailed };

  // These require mutex_ and leading_.
  void update_view(const cluster::Replica& replica);
  void start_batches();
  cluster::PartitionReport make_report() const;
  void log_outcome(const Batch& batch, const std::string& error);

  void send(Batch batch);  // on a reader's thread, as are the next two
  Read read_rows(const Batch& batch, cluster::BatchBuilder& builder) const;
  Read read_log(cluster::BatchBuilder& builder) const;
  // Calls `end` with the batch's lane, if that still waits for it, and starts what can follow.
  void end_batch(const Batch& batch, const std::function<void(cluster::Lane&)>& end);

  const std::shared_ptr<const LedPartition> partition_;
  const std::shared_ptr<IndexFeeder> feeder_;
  std::atomic<bool> active_{false};  // leading_ is set: other tables take no lock

  mutable std::mutex mutex_;
  std::unique_ptr<Leading> leading_;  // by mutex_, as is the next
  uint64_t leaderships_ = 0;
};

}  // namespace stator::actors
