// Counts the voters that the leaders report, not the desired ones: a replica that is still being copied protects nothing.
#include "cluster/metadata/fault_tolerance.h"

#include <algorithm>
#include <utility>

#include "cluster/metadata/placement.h"
#include "cluster/metadata/replica_condition.h"
#include "model/text.h"
#include "raft/membership.h"

namespace stator::cluster {
namespace {

VoterSet current_metadata_voters(const ClusterState& state, const Sight& sight) {
  const raft::Membership members =
      sight.metadata_members.voters.empty() ? state.wished_metadata_members() : sight.metadata_members;
  VoterSet set{members.voters.size()};
  for (const auto& [id, node] : state.nodes) {
    if (sight.of(id).live && raft::is_voter(members, node.metadata_replica)) set.working.insert(id);
  }
  return set;
}

std::string describe_outage(const Outage& outage) {
  if (outage.partitions == 0) return "the metadata";
  return (outage.metadata ? "the metadata and " : "") + std::to_string(outage.partitions) +
         (outage.partitions == 1 ? " partition" : " partitions");
}

}  // namespace

bool VoterSet::survives(const std::set<model::NodeId>& lost) const {
  return std::cmp_greater(std::ranges::count_if(working, [&](model::NodeId node) { return !lost.contains(node); }), voters / 2);
}

VoterSet voters_of(const Partition& partition, const Sight& sight, bool needs_room) {
  const Leadership* group = sight.group(partition.id);
  const bool reported = group != nullptr && !group->members.voters.empty();
  VoterSet set{reported ? group->members.voters.size() : partition.replicas.size()};
  for (const ReplicaPlace& place : partition.replicas) {
    // Only a leader knows whether a replica that was added later has received its copy.
    if (!reported && (place.late || place.leaving || place.learner)) continue;
    const ReplicaAbilities& replica = abilities_of(sight, partition, place);
    if (replica.votes && (replica.stores || !needs_room)) set.working.insert(place.node);
  }
  return set;
}

FaultTolerance::FaultTolerance(const std::map<model::NodeId, NodeRecord>& nodes, VoterSet metadata)
    : metadata_(std::move(metadata)) {
  for (const auto& [id, node] : nodes) zones_[node.zone].insert(id);
}

FaultTolerance::FaultTolerance(const ClusterState& state, const Sight& sight, bool needs_room)
    : FaultTolerance(state.nodes, current_metadata_voters(state, sight)) {
  for (const auto& [id, partition] : state.partitions) ++partitions_[voters_of(partition, sight, needs_room)];
}

Outage FaultTolerance::outage_without(const std::set<model::NodeId>& lost) const {
  Outage outage{.metadata = !metadata_.survives(lost)};
  for (const auto& [voters, count] : partitions_) outage.partitions += voters.survives(lost) ? 0 : count;
  return outage;
}

std::vector<model::NodeId> FaultTolerance::critical_nodes() const {
  std::vector<model::NodeId> critical;
  for (const auto& [zone, nodes] : zones_) {
    if (!outage_without(nodes).any()) continue;
    for (const model::NodeId node : nodes) {
      if (outage_without({node}).any()) critical.push_back(node);
    }
  }
  std::sort(critical.begin(), critical.end());
  return critical;
}

std::vector<std::string> FaultTolerance::critical_zones() const {
  std::vector<std::string> critical;
  for (const auto& [zone, nodes] : zones_) {
    if (outage_without(nodes).any()) critical.push_back(zone);
  }
  return critical;
}

std::string FaultTolerance::describe(const Sight& sight) const {
  const std::vector<std::string> zones = critical_zones();
  if (zones.empty()) return "any one node or zone";
  const std::vector<model::NodeId> nodes = critical_nodes();
  if (nodes.empty())
    return zones.size() == zones_.size() ? "any one node, but no zone"
                                         : "any one node, but not zone " + model::joined(zones, " or ");
  std::vector<std::string> spare;
  for (const auto& [id, node] : sight.nodes) {
    if (node.live && std::ranges::count(nodes, id) == 0) spare.push_back(std::to_string(id.value));
  }
  return spare.empty() ? "no node" : "only node " + model::joined(spare, " or ");
}

std::string why_not_stopped(const ClusterState& state, const Sight& sight, model::NodeId node, bool needs_room) {
  const Outage outage = FaultTolerance(state, sight, needs_room).outage_without({node});
  if (!outage.any() || !sight.of(node).live) return {};
  std::vector<std::string> down;
  std::vector<std::string> full;
  for (const auto& [id, record] : state.nodes) {
    const ReplicaAbilities any_replica = abilities_of({sight.of(id).live, sight.of(id).verdict});
    if (id != node && !any_replica.stores) (any_replica.votes ? full : down).push_back("node " + std::to_string(id.value));
  }
  std::vector<std::string> causes;
  if (!down.empty()) causes.push_back(model::joined(down, " and ") + (down.size() == 1 ? " is down" : " are down"));
  if (!full.empty())
    causes.push_back(model::joined(full, " and ") + (full.size() == 1 ? " has a full disk" : " have full disks"));
  const std::string cause = causes.empty() ? "too few other replicas are complete" : model::joined(causes, ", and ");
  return "do not stop node " + std::to_string(node.value) + " now: " + describe_outage(outage) +
         " would have no majority, because " + cause;
}

std::string describe_low_tolerance(const ClusterState& state, const Sight& sight) {
  std::vector<std::string> zones;  // one for each node
  for (const auto& [id, node] : state.nodes) {
    if (node.phase != NodePhase::kLeaving) zones.push_back(node.zone);
  }
  if (zones.size() < kReplicasPerPartition) return {};
  const FaultTolerance tolerance(state, sight);
  std::vector<std::string> critical;
  for (const model::NodeId node : tolerance.critical_nodes()) critical.push_back("node " + std::to_string(node.value));
  if (critical.empty() && std::set(zones.begin(), zones.end()).size() >= kReplicasPerPartition) {
    for (const std::string& zone : tolerance.critical_zones()) critical.push_back("zone " + zone);
  }
  return critical.empty() ? "" : "the cluster would not survive the loss of " + model::joined(critical, " or ");
}

}  // namespace stator::cluster
