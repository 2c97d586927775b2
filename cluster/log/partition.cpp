// The members of a partition's group, by its places.
#include "cluster/log/partition.h"

#include <algorithm>

namespace stator::cluster {

raft::Membership wished_members(const Partition& partition) {
  raft::Membership members;
  for (const ReplicaPlace& place : partition.replicas) {
    if (place.leaving) continue;
    (place.learner ? members.learners : members.voters).push_back(place.id);
  }
  std::sort(members.voters.begin(), members.voters.end());
  std::sort(members.learners.begin(), members.learners.end());
  return members;
}

std::optional<raft::Membership> members_for_leader(const Partition& partition, raft::Term leads, raft::Term heard) {
  if (leads == 0 || leads != heard) return std::nullopt;
  return wished_members(partition);
}

bool is_moving(const Partition& partition) { return std::ranges::any_of(partition.replicas, &ReplicaPlace::leaving); }

model::KeyRange first_range(const Partition& partition) {
  if (partition.range_epoch == 1) return partition.range;
  return {partition.range.from, partition.first_to};
}

raft::Membership first_members(const Partition& partition) {
  bool late = std::any_of(partition.replicas.begin(), partition.replicas.end(),
                          [](const ReplicaPlace& place) { return place.late; });
  return late || partition.parent ? raft::Membership{} : wished_members(partition);
}

}  // namespace stator::cluster
