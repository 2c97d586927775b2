// EmptyCheck: the leader of a partition finds out whether it has items, once its table is being prepared for strong consistency
// and nothing can be written to it any more. The result travels as a global table's report (cluster/regions/reports.h).
//
// Thread-safe. Its lock is the innermost.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "actors/upkeep/led_partition.h"
#include "cluster/regions/reports.h"

namespace stator::actors {

class EmptyCheck : public std::enable_shared_from_this<EmptyCheck> {
 public:
  explicit EmptyCheck(std::shared_ptr<const LedPartition> partition) : partition_(std::move(partition)) {}

  // As PartitionUpkeep's.
  void observe(const cluster::Replica& replica, model::SpaceId space);
  void tick();
  void stop();

  // An encoded PartitionReport; empty until the check has a result.
  std::string report() const;

 private:
  // One check. Another leadership, range or preparation starts a new one.
  struct Run {
    raft::Term term = 0;
    uint32_t range_epoch = 0;
    model::SpaceId space;
    raft::Index captured = 0;             // later entries were evaluated under the schema that refuses writes
    std::optional<raft::Index> unlocked;  // the last lock has ended by this entry
    bool settled = false;                 // the store has every write
    bool reading = false;
    std::string next_key;
    cluster::PartitionReport report;

    bool finished() const { return report.summary.drained || report.summary.has_items; }
  };
  void read_piece(const std::shared_ptr<Run>& run);  // on a reader's thread

  const std::shared_ptr<const LedPartition> partition_;
  std::atomic<bool> active_{false};  // run_ is set: other tables take no lock

  mutable std::mutex mutex_;
  std::shared_ptr<Run> run_;  // by mutex_, with what it points to
};

}  // namespace stator::actors
