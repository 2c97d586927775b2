// Compares the placement in group 0 with the members that the leaders report.
#include "actors/node/health/replica_progress.h"

#include <algorithm>
#include <set>

#include "raft/membership.h"

namespace stator::actors {
namespace {

// A voter that was lost with its data folder still counts towards the majority until the leader has removed it.
bool votes_without_lost_voters(const raft::Membership& members, model::ReplicaId replica, const cluster::Partition& partition) {
  const auto is_placed = [&](model::ReplicaId voter) {
    return std::ranges::find(partition.replicas, voter, &cluster::ReplicaPlace::id) != partition.replicas.end();
  };
  return raft::is_voter(members, replica) && std::ranges::all_of(members.voters, is_placed);
}

// True if this node cannot tell.
bool is_rebuilt(const ClusterView& view, const cluster::Partition& partition, const cluster::ReplicaPlace& place) {
  if (!place.late || place.learner || place.leaving) return true;
  const auto port = place.node == view.self() ? view.replicas.find(partition.id).port : nullptr;
  if (port && !port->is_voter()) return false;
  const auto leader = view.leaders.details(partition.id);
  return !leader || leader->members.voters.empty() || votes_without_lost_voters(leader->members, place.id, partition);
}

// `members`: of group 0, as this node has applied them.
bool has_joined_metadata(const cluster::ClusterState& state, const raft::Membership& members, const cluster::NodeRecord& node) {
  if (!raft::is_voter(state.wished_metadata_members(), node.metadata_replica))
    return raft::is_member(members, node.metadata_replica);
  const auto has_node = [&](model::ReplicaId voter) {
    return std::ranges::any_of(state.nodes, [&](const auto& other) { return other.second.metadata_replica == voter; });
  };
  return raft::is_voter(members, node.metadata_replica) && std::ranges::all_of(members.voters, has_node);
}

// They have a data folder that `state` does not know yet, so none of the replicas that it lists for them exists.
std::set<model::NodeId> nodes_with_new_folders(const ClusterView& view, const cluster::ClusterState& state) {
  const auto peers = view.peers.snapshot();
  std::set<model::NodeId> nodes;
  for (const auto& [id, node] : state.nodes) {
    const PeerState& peer = peers->of(id);
    if (id == view.self() && node.incarnation != view.incarnation()) nodes.insert(id);
    if (peer.connection && !peer.runs_with(node.incarnation)) nodes.insert(id);
  }
  return nodes;
}

bool has_caught_up(const ClusterView& view, const cluster::Partition& partition, const cluster::ReplicaPlace& place,
                   LagEvidence evidence) {
  const auto port = view.replicas.find(partition.id).port;
  const auto leader = view.leaders.details(partition.id);
  if (!port || !leader || port->replica() != place.id || port->leader() == 0) return false;
  if (!votes_without_lost_voters(leader->members, place.id, partition)) return false;
  return port->abilities(view.verdict()).is_current && (leader->whole || evidence == LagEvidence::kOwn);
}

}  // namespace

std::map<model::NodeId, RebuildProgress> rebuilding_nodes(const ClusterView& view) {
  const ClusterView::StatePtr state = view.state();
  if (view.alone() || !state) return {};
  const std::set<model::NodeId> emptied = nodes_with_new_folders(view, *state);
  std::map<model::NodeId, RebuildProgress> nodes;
  const auto count = [&](model::NodeId node, bool rebuilt) {
    ++nodes[node].replicas;
    nodes[node].rebuilt += rebuilt && !emptied.contains(node) ? 1 : 0;
  };
  const raft::Membership members = view.leaders.metadata_members();
  for (const auto& [id, node] : state->nodes)
    count(id, !node.metadata_late || members.voters.empty() || has_joined_metadata(*state, members, node));
  for (const auto& [id, partition] : state->partitions) {
    const bool moving = cluster::is_moving(partition);
    for (const cluster::ReplicaPlace& place : partition.replicas) {
      // A replica that moves keeps its vote until its successor has it. Only a node that has lost a folder may lack one
      // meanwhile.
      const cluster::NodeRecord* node = state->find(place.node);
      const bool only_moves = moving && node != nullptr && node->retired.empty();
      count(place.node, only_moves || is_rebuilt(view, partition, place));
    }
  }
  std::erase_if(nodes, [](const auto& node) { return node.second.rebuilt == node.second.replicas; });
  return nodes;
}

bool replicas_caught_up(const ClusterView& view, LagEvidence evidence) {
  const ClusterView::StatePtr state = view.state();
  if (!state) return false;
  if (view.alone()) return true;
  const cluster::NodeRecord* self = state->find(view.self());
  if (self == nullptr || self->incarnation != view.incarnation() || !view.metadata_leader()) return false;
  if (!has_joined_metadata(*state, view.leaders.metadata_members(), *self)) return false;
  for (const auto& [id, partition] : state->partitions) {
    const cluster::ReplicaPlace* place = place_on(view.self(), partition);
    if (place == nullptr || place->leaving || place->learner) continue;
    if (!has_caught_up(view, partition, *place, evidence)) return false;
  }
  return true;
}

}  // namespace stator::actors
