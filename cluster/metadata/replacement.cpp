// Every acknowledged write is on a majority of a partition's voters, so any majority that remains has a complete copy.
#include "cluster/metadata/replacement.h"

#include <algorithm>

#include "cluster/metadata/fault_tolerance.h"

namespace stator::cluster {

std::string why_not_replaced(const ClusterState& state, const Sight& sight, const model::NodeIdentity& claimant, bool approved) {
  const NodeRecord* node = state.find(claimant.id);
  if (node == nullptr || node->incarnation == claimant.incarnation) return {};
  if (std::ranges::count(node->retired, claimant.incarnation) != 0) return {};  // RegisterNode refuses it for good
  const std::string name = "node " + std::to_string(node->id.value);
  const NodeSight& seen = sight.of(node->id);
  if (seen.live) {
    return name + " is running at " + node->link_address +
           " with another data folder. To add a node, give it an unused --node-id, or none";
  }
  // A process that listens at the node's own address shows that the old one has ended.
  const bool elsewhere = node->link_address != claimant.link_address;
  if (elsewhere && !approved && node->phase != NodePhase::kAway && !sight.is_dead(node->id)) {
    return name + " at " + node->link_address + " may still be running, or restarting. If it is gone for good, run " +
           "`stator cluster replace " + std::to_string(node->id.value) + "`";
  }
  if (node->condemned) return {};  // the cluster has confirmed the other copies, and the node has erased its own
  for (const auto& [id, partition] : state.partitions) {
    const model::Table* table = state.find(partition.table);
    if (table == nullptr || table->deleted != model::Stamp{}) continue;
    if (std::ranges::count(partition.replicas, node->id, &ReplicaPlace::node) == 0) continue;
    // A node that is down does not count: its disk may be lost, or it may be asking for its own replacement at this moment.
    if (voters_of(partition, sight, /*needs_room=*/false).survives({node->id})) continue;
    return "the old data folder of " + name + " may have the last complete copy of a partition of table " + table->name +
           ". Start the other nodes, or this one with that folder. If their folders are lost, use `stator cluster recover`";
  }
  return {};
}

}  // namespace stator::cluster
