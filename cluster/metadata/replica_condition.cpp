// Collects the facts about a replica from the reports of its node and of its leader.
#include "cluster/metadata/replica_condition.h"

#include "cluster/metadata/sight.h"
#include "raft/membership.h"

namespace stator::cluster {

const ReplicaAbilities& abilities_of(const Sight& sight, const Partition& partition, const ReplicaPlace& place) {
  const NodeSight& node = sight.of(place.node);
  ReplicaFacts facts{.reachable = node.live, .verdict = node.verdict};
  if (const Leadership* group = sight.group(partition.id); group != nullptr && !group->members.voters.empty())
    facts.voter = raft::is_voter(group->members, place.id);
  if (const auto measured = sight.lags.find(place.id); measured != sight.lags.end()) facts.lag = measured->second;
  return abilities_of(facts);
}

}  // namespace stator::cluster
