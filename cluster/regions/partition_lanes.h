// PartitionLanes: what the leader of a global table's partition does for replication: a lane for each other member, the
// checkpoints, the floor and the report (docs/internals/regions.md). It lives for one leadership. Pure; one thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "cluster/regions/lane.h"
#include "cluster/regions/progress.h"
#include "model/replication.h"

namespace stator::cluster {

// Also the pace at which an idle partition closes time, since a checkpoint is a log entry.
inline constexpr uint64_t kCheckpointMicros = 5'000'000;

class PartitionLanes {
 public:
  // `checkpoint`: the applied one. `captured`: entries after this one are evaluated with `replication`.
  PartitionLanes(const model::Replication& replication, raft::Index captured, const Checkpoint& checkpoint, AppliedView view);

  // A newer schema is applied.
  void configure(const model::Replication& replication, raft::Index captured);
  void observe(const AppliedView& view, LaneTime now);
  // Nothing is sent before the first call. `standing`: of replication()'s epoch.
  void set_standing(Standing standing);

  // The batches to read and send now. `scan_rows` is asked how many rows a resync may read. Call it after every input.
  std::vector<BatchPlan> plan(const std::function<size_t()>& scan_rows, LaneTime now);
  // The lane that waits for this batch, to be told its end; null if the epoch has changed since.
  Lane* lane_of(uint64_t ticket);

  // The checkpoint to log now, if one is due.
  // `expires`: this region deletes the table's expired items.
  std::optional<Checkpoint> checkpoint(LaneTime now, bool expires = false);

  // `indexed`: the global indexes have all that was applied when has_floor() became true.
  PartitionReport report(bool indexed, LaneTime now) const;
  // Whether all members have everything, and nobody waits for a checkpoint or for a newer standing.
  bool is_at_rest() const;
  bool has_floor() const { return view_.floor.complete != model::Stamp{}; }
  const model::Replication& replication() const { return replication_; }
  const AppliedView& view() const { return view_; }

 private:
  void restore(const Checkpoint& checkpoint);
  // Nothing that was evaluated with an earlier schema is still to be applied.
  bool settled() const { return view_.index >= captured_; }
  size_t resyncing() const;
  // Whether another member's floor has passed what this partition has.
  bool is_behind(model::Stamp floor_elsewhere) const;
  // The replica serves no clients and has no write that another member should get.
  bool is_withdrawn() const;
  bool may_send(uint16_t member) const;
  void make_promise(const std::optional<Horizon>& horizon, bool expires, LaneTime now, Checkpoint& checkpoint) const;
  // The highest promise for which all lanes have passed the writes that were evaluated before it.
  model::Stamp kept_promise() const;

  model::Replication replication_;
  raft::Index captured_;
  AppliedView view_;
  Standing standing_;
  std::vector<Lane> lanes_;
  model::Stamp kept_promise_;
  model::Stamp next_promise_;  // it is kept once all lanes have passed next_promise_index_
  raft::Index next_promise_index_ = 0;
  uint64_t last_ticket_ = 0;
  uint64_t checkpoint_at_ = 0;          // when the last one was made; steady
  size_t resyncing_at_checkpoint_ = 0;  // lanes
};

}  // namespace stator::cluster
