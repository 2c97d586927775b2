// Counts the nodes and partitions that are not as they should be.
#include "cluster/metadata/cluster_health.h"

#include <algorithm>

#include "cluster/metadata/placement.h"
#include "cluster/metadata/replica_condition.h"
#include "raft/membership.h"

namespace stator::cluster {
namespace {

struct VoterCount {
  size_t all = 0;
  size_t connected = 0;
};

VoterCount count_metadata_voters(const ClusterState& state, const std::set<model::NodeId>& connected) {
  const raft::Membership members = state.wished_metadata_members();
  VoterCount voters;
  for (const auto& [id, node] : state.nodes) {
    if (!raft::is_voter(members, node.metadata_replica)) continue;
    ++voters.all;
    voters.connected += connected.count(id);
  }
  return voters;
}

// A replica that is moving away holds the data until its successor does, so a move alone takes no copy away. After a recovery
// or while a cluster grows, a partition lists fewer replicas than the `least` that it should have.
bool lacks_replicas(const Partition& partition, size_t least, const Sight& sight) {
  const auto has_data = [&](const ReplicaPlace& place) { return abilities_of(sight, partition, place).is_current; };
  const auto is_desired = [](const ReplicaPlace& place) { return !place.leaving && !place.learner; };
  const auto desired = static_cast<size_t>(std::ranges::count_if(partition.replicas, is_desired));
  return static_cast<size_t>(std::ranges::count_if(partition.replicas, has_data)) < std::max(desired, least);
}

}  // namespace

bool reaches_majority(const ClusterState& state, const std::set<model::NodeId>& connected) {
  const VoterCount voters = count_metadata_voters(state, connected);
  return voters.connected * 2 > voters.all;
}

ClusterHealth assess_health(const ClusterState& state, const std::set<model::NodeId>& connected, const Sight& sight) {
  ClusterHealth health;
  health.nodes = state.nodes.size();
  for (const auto& [id, node] : state.nodes) health.nodes_connected += connected.count(id);
  health.has_majority = reaches_majority(state, connected);
  const VoterCount voters = count_metadata_voters(state, connected);
  health.all_voters_connected = voters.all != 0 && voters.connected == voters.all;
  health.partitions = state.partitions.size();
  const auto stays = [](const auto& node) { return node.second.phase != NodePhase::kLeaving; };
  const size_t least = std::min(static_cast<size_t>(std::ranges::count_if(state.nodes, stays)), kReplicasPerPartition);
  for (const auto& [id, partition] : state.partitions) {
    health.leaderless += sight.group(id) != nullptr ? 0 : 1;
    health.under_replicated += lacks_replicas(partition, least, sight) ? 1 : 0;
    health.moving += is_moving(partition) ? 1 : 0;
    health.splitting += partition.split ? 1 : 0;
  }
  return health;
}

}  // namespace stator::cluster
