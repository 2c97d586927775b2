// EmptyCheck: the leader of a partition finds out whether it has items, once its table is being prepared for strong consistency
// and nothing can be written to it any more. The result travels as a global table's report (cluster/regions/reports.h).
#pragma once

#include <optional>
#include <string>

#include "actors/upkeep/upkeep_task.h"
#include "cluster/regions/reports.h"

namespace stator::actors {

struct EmptyCheckProgress {
  std::string next_key;
  cluster::PartitionReport report;

  bool finished() const { return report.summary.drained || report.summary.has_items; }
};

class EmptyCheck : public UpkeepTask {
 public:
  static bool is_needed(const model::Table& table);
  // REQUIRES: is_needed(), as do the methods.
  EmptyCheck(const LedPartition& partition, const cluster::Replica& replica);

  // Another range or another preparation needs a new check.
  bool is_outdated() const;
  // Reads the next piece, once the store has every write.
  void advance();
  // Nothing until the check has a result.
  std::optional<cluster::PartitionReport> report() const;

 private:
  const uint32_t range_epoch_;
  const raft::Index captured_;           // later entries were evaluated under the schema that refuses writes
  std::optional<raft::Index> unlocked_;  // the last lock has ended by this entry
  bool settled_ = false;                 // the store has every write
  bool reading_ = false;
  EmptyCheckProgress progress_;
};

}  // namespace stator::actors
