// Whether a damaged data folder may be wiped.
#include "cluster/metadata/condemn_plan.h"

#include <algorithm>

#include "cluster/metadata/metadata_changes.h"
#include "model/assert.h"
#include "raft/membership.h"

namespace stator::cluster {
namespace {

constexpr int kAskAgainMs = 1'000;

std::string name_of(model::NodeId node) { return "node " + std::to_string(node.value); }

bool is_live(const Sight& sight, model::NodeId node) {
  const auto seen = sight.nodes.find(node);
  return seen != sight.nodes.end() && seen->second.live;
}

// Empty: the group goes on without its replica on `node`, and holds everything.
std::string why_not_spared(const ClusterState& state, const Partition& partition, const Sight& sight, model::NodeId node) {
  const std::string name = "partition " + std::to_string(partition.id.value);
  const auto group = sight.groups.find(partition.id);
  if (group == sight.groups.end()) return name + " has no leader";
  const raft::Membership wish = wished_members(partition);
  // Where the node does not run, its own replica lags, and the others' lag cannot be told from that.
  if (is_moving(partition) || group->second.members != wish || (is_live(sight, node) && !group->second.whole))
    return name + " does not have all its replicas yet";
  // Nodes that leave, or have been away for long, still have replicas until these are moved; a condemned one loses them.
  const auto others = std::count_if(partition.replicas.begin(), partition.replicas.end(), [&](const ReplicaPlace& place) {
    const NodeRecord* record = state.find(place.node);
    return place.node != node && raft::is_voter(wish, place.id) && is_live(sight, place.node) && record && !record->condemned;
  });
  if (static_cast<size_t>(others) <= wish.voters.size() / 2) return name + " has too few replicas elsewhere";
  // Damaged nodes report that they cannot lead. Between them they may still have everything, which none could send as a whole.
  const bool sound_source = std::ranges::any_of(partition.replicas, [&](const ReplicaPlace& place) {
    return place.node != node && is_live(sight, place.node) && !sight.nodes.at(place.node).clock_astray;
  });
  if (!sound_source) return name + " has its other replicas only on nodes that are damaged too, or have a wrong clock";
  return {};
}

}  // namespace

std::string why_not_spared(const ClusterState& state, const Sight& sight, model::NodeId node) {
  STATOR_ASSERT(state.find(node) != nullptr, "a node of the cluster");
  const raft::Membership wish = state.wished_metadata_members();
  size_t others = 0;
  for (const auto& [id, record] : state.nodes) {
    if (record.phase != NodePhase::kMember || id == node) continue;
    if (!is_live(sight, id)) return name_of(id) + " is unreachable, or has a new data folder";
    others += raft::is_voter(wish, record.metadata_replica) ? 1 : 0;
  }
  if (others <= wish.voters.size() / 2) return "the other nodes are not a majority";
  if (sight.metadata_members != wish) return "the metadata does not have all its replicas yet";
  for (const auto& [id, partition] : state.partitions) {
    const bool here = std::any_of(partition.replicas.begin(), partition.replicas.end(),
                                  [&](const ReplicaPlace& place) { return place.node == node; });
    if (!here) continue;
    if (std::string why = why_not_spared(state, partition, sight, node); !why.empty()) return why;
  }
  return {};
}

api::Result<std::vector<MetadataChange>> plan_condemnation(const ClusterState& state, const CondemnFolder& command) {
  const NodeRecord* node = state.find(command.node);
  if (!node || node->incarnation != command.incarnation) {
    return api::validation_error("The damaged data folder is not the one that the cluster knows as " +
                                 name_of(command.node) + "'s: move it aside, keep it, and start the node with --join");
  }
  for (const auto& [id, other] : state.nodes) {
    // One that never came back is no reason to wait: what it had is counted as lost (why_not_spared).
    if (other.condemned && id != command.node && other.phase != NodePhase::kAway)
      return api::service_unavailable(name_of(id) + " is being rebuilt first", kAskAgainMs);
  }
  if (node->condemned) return std::vector<MetadataChange>{};
  NodeRecord changed = *node;
  changed.condemned = true;
  return std::vector<MetadataChange>{put(std::move(changed))};
}

}  // namespace stator::cluster
