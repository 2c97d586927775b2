// Entries expire, so the history is never larger than the steps of the last minute and the changes in progress.
#include "cluster/metadata/step_history.h"

#include <algorithm>
#include <utility>

#include "raft/membership.h"

namespace stator::cluster {

bool is_being_copied(const Sight& sight, const Partition& partition, const ReplicaPlace& place) {
  const Leadership* group = place.late && !place.leaving ? sight.group(partition.id) : nullptr;
  return group != nullptr && !group->members.voters.empty() && !raft::is_voter(group->members, place.id);
}

void StepHistory::advance(const ClusterState& state, const Sight& sight, int64_t now_ms) {
  constexpr uint64_t kSlowCopyBytesPerMs = 4'000;
  now_ms_ = now_ms;
  std::erase_if(attempts_, [&](const auto& one) { return now_ms > one.second.not_before_ms + kStepBackoffMaxMs; });
  const auto before = std::exchange(changes_, {});
  for (const auto& entry : state.partitions) {
    const Partition& partition = entry.second;
    const auto changes = [&](const ReplicaPlace& place) { return place.leaving || is_being_copied(sight, partition, place); };
    if (!partition.split && std::ranges::none_of(partition.replicas, changes)) continue;
    const Leadership* group = sight.group(partition.id);
    const uint64_t bytes = group == nullptr || partition.split ? 0 : group->totals.items.bytes;
    const Change change{(partition.split ? partition.split->replicas : partition.replicas).back().id,
                        now_ms + kChangeOverdueMs + static_cast<int64_t>(bytes / kSlowCopyBytesPerMs)};
    const auto known = before.find(partition.id);
    changes_[partition.id] =
        known != before.end() && known->second.newest_replica == change.newest_replica ? known->second : change;
  }
}

// The first repetition is immediate, because the state may merely not show the step yet.
void StepHistory::record(const PlanStep& step) {
  const auto [attempts, is_first] = attempts_.try_emplace(key_of(step));
  attempts->second.not_before_ms = now_ms_ + (is_first ? 0 : attempts->second.pauses_ms.next());
}

bool StepHistory::is_backing_off(const PlanStep& step) const {
  const auto found = attempts_.find(key_of(step));
  return found != attempts_.end() && now_ms_ < found->second.not_before_ms;
}

bool StepHistory::is_overdue(model::PartitionId partition) const {
  const auto found = changes_.find(partition);
  return found != changes_.end() && now_ms_ >= found->second.due_ms;
}

}  // namespace stator::cluster
