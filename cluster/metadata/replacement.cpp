// Every acknowledged write is on a majority of a partition's voters, so any majority that remains has a complete copy.
#include "cluster/metadata/replacement.h"

#include <algorithm>

#include "raft/membership.h"

namespace stator::cluster {
namespace {

NodeSight sight_of_node(const Sight& sight, model::NodeId node) {
  const auto found = sight.nodes.find(node);
  return found == sight.nodes.end() ? NodeSight{} : found->second;
}

// A node that is down does not count: its disk may be lost, or it may be asking for its own replacement at this moment.
bool keeps_majority_without(const Partition& partition, const Sight& sight, model::NodeId node) {
  const auto group = sight.groups.find(partition.id);
  const bool led = group != sight.groups.end();
  size_t kept = 0;
  for (const ReplicaPlace& place : partition.replicas) {
    // Only a leader knows whether a replica that was added later has received its copy.
    const bool votes = led ? raft::is_voter(group->second.members, place.id) : !place.late && !place.leaving && !place.learner;
    if (place.node != node && votes && sight_of_node(sight, place.node).live) ++kept;
  }
  const size_t voters = led ? group->second.members.voters.size() : partition.replicas.size();
  return kept > voters / 2;
}

}  // namespace

std::string why_not_replaced(const ClusterState& state, const Sight& sight, const model::NodeIdentity& claimant) {
  const NodeRecord* node = state.find(claimant.id);
  if (node == nullptr || node->incarnation == claimant.incarnation) return {};
  if (std::ranges::count(node->retired, claimant.incarnation) != 0) return {};  // RegisterNode refuses it for good
  const std::string name = "node " + std::to_string(node->id.value);
  const NodeSight seen = sight_of_node(sight, node->id);
  if (seen.live) {
    return name + " is running at " + node->link_address +
           " with another data folder. To add a node, give it an unused --node-id, or none";
  }
  if (node->condemned) return {};  // the cluster has confirmed the other copies, and the node has erased its own
  // A process that listens at the node's own address shows that the old one has ended.
  const bool elsewhere = node->link_address != claimant.link_address;
  if (elsewhere && node->phase != NodePhase::kAway && seen.silent_micros < kReplaceAfterSilenceMicros) {
    return name + " at " + node->link_address + " may still be running. It can be replaced once it has been unreachable for " +
           std::to_string(kReplaceAfterSilenceMicros / 1'000'000) + " seconds";
  }
  for (const auto& [id, partition] : state.partitions) {
    const model::Table* table = state.find(partition.table);
    if (table == nullptr || table->deleted != model::Stamp{}) continue;
    if (std::ranges::count(partition.replicas, node->id, &ReplicaPlace::node) == 0) continue;
    if (keeps_majority_without(partition, sight, node->id)) continue;
    return "the old data folder of " + name + " may have the last complete copy of a partition of table " + table->name +
           ". Start the other nodes, or this one with that folder. If their folders are lost, use `stator cluster recover`";
  }
  return {};
}

}  // namespace stator::cluster
