// StepHistory: what the planner remembers from one plan to the next. A step that is planned again has failed, changed nothing or
// been undone, so the history needs no results. It is not replicated: a new leader of group 0 starts without one. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>

#include "cluster/metadata/planner/plan_step.h"
#include "cluster/metadata/sight.h"
#include "model/backoff.h"

namespace stator::cluster {

inline constexpr int64_t kStepBackoffMaxMs = 32'000;
// A move or split is overdue after this time. A move gets further time in proportion to its size.
inline constexpr int64_t kChangeOverdueMs = 60'000;

// Whether the replica has been added to a group that has a leader, and does not vote yet.
bool is_being_copied(const Sight& sight, const Partition& partition, const ReplicaPlace& place);

class StepHistory {
 public:
  // Call it before each plan.
  void advance(const ClusterState& state, const Sight& sight, int64_t now_ms);
  void record(const PlanStep& step);

  bool is_backing_off(const PlanStep& step) const;
  // Whether the partition's move or split takes so long that other steps should no longer wait for it.
  bool is_overdue(model::PartitionId partition) const;

 private:
  using StepKey = std::tuple<PlanStep::Kind, model::PartitionId, uint32_t, model::NodeId>;
  struct Attempts {
    model::Backoff<int64_t> pauses_ms{1'000, kStepBackoffMaxMs};
    int64_t ended_ms = 0;
    int64_t pause_ms = 0;
  };
  struct Change {
    model::ReplicaId newest_replica;  // tells it from the partition's next change
    int64_t began_ms = 0;
    uint64_t bytes = 0;  // to copy
  };

  static StepKey key_of(const PlanStep& step) { return {step.kind, step.partition->id, step.partition->range_epoch, step.to}; }

  int64_t now_ms_ = 0;
  std::map<StepKey, Attempts> attempts_;
  std::map<model::PartitionId, Change> changes_;
};

}  // namespace stator::cluster
