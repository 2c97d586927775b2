// Entries expire, so the history is never larger than the steps of the last minute and the changes in progress.
#include "cluster/metadata/planner/step_history.h"

#include <algorithm>
#include <utility>

#include "raft/membership.h"

namespace stator::cluster {
namespace {

bool is_being_copied_to(const ClusterState& state, const Sight& sight, model::PartitionId id, model::NodeId node) {
  const Partition* partition = state.partitions.get(id);
  const ReplicaPlace* place = partition != nullptr ? replica_on(*partition, node) : nullptr;
  return place != nullptr && is_being_copied(sight, *partition, *place);
}

}  // namespace

bool is_being_copied(const Sight& sight, const Partition& partition, const ReplicaPlace& place) {
  const Leadership* group = place.late && !place.leaving ? sight.group(partition.id) : nullptr;
  return group != nullptr && !group->members.voters.empty() && !raft::is_voter(group->members, place.id);
}

void StepHistory::advance(const ClusterState& state, const Sight& sight, int64_t now_ms) {
  now_ms_ = now_ms;
  const auto before = std::exchange(changes_, {});
  for (const auto& entry : state.partitions) {
    const Partition& partition = entry.second;
    const auto changes = [&](const ReplicaPlace& place) { return place.leaving || is_being_copied(sight, partition, place); };
    if (!partition.split && std::ranges::none_of(partition.replicas, changes)) continue;
    Change change{(partition.split ? partition.split->replicas : partition.replicas).back().id, now_ms};
    const auto known = before.find(partition.id);
    if (known != before.end() && known->second.newest_replica == change.newest_replica) change = known->second;
    if (const Leadership* group = sight.group(partition.id); group != nullptr && !partition.split)
      change.bytes = group->totals.items.bytes;
    changes_[partition.id] = change;
  }
  // A copy may take long to fail, so its pause begins only when it has ended.
  for (auto& [key, attempts] : attempts_) {
    const bool copies = std::get<PlanStep::Kind>(key) == PlanStep::Kind::kCopy;
    if (copies && is_being_copied_to(state, sight, std::get<model::PartitionId>(key), std::get<model::NodeId>(key)))
      attempts.ended_ms = now_ms;
  }
  std::erase_if(attempts_, [&](const auto& one) { return now_ms > one.second.ended_ms + (2 * kStepBackoffMaxMs); });
}

// The first repetition is immediate, because the state may merely not show the step yet.
void StepHistory::record(const PlanStep& step) {
  const auto [attempts, is_first] = attempts_.try_emplace(key_of(step));
  attempts->second.ended_ms = now_ms_;
  attempts->second.pause_ms = is_first ? 0 : attempts->second.pauses_ms.next();
}

bool StepHistory::is_backing_off(const PlanStep& step) const {
  const auto found = attempts_.find(key_of(step));
  return found != attempts_.end() && now_ms_ < found->second.ended_ms + found->second.pause_ms;
}

bool StepHistory::is_overdue(model::PartitionId partition) const {
  constexpr uint64_t kSlowCopyBytesPerMs = 4'000;
  const auto found = changes_.find(partition);
  return found != changes_.end() &&
         now_ms_ >= found->second.began_ms + kChangeOverdueMs + static_cast<int64_t>(found->second.bytes / kSlowCopyBytesPerMs);
}

}  // namespace stator::cluster
