// The changes that a node's command makes: the first record of the cluster, and nodes that tell who they are.
#include "cluster/metadata/metadata_plan.h"

#include <algorithm>
#include <set>
#include <string>

#include "cluster/metadata/condemn_plan.h"
#include "cluster/metadata/metadata_changes.h"
#include "cluster/metadata/metadata_voters.h"
#include "cluster/metadata/move_plan.h"
#include "cluster/metadata/node_ids.h"
#include "cluster/metadata/split_plan.h"
#include "model/assert.h"

namespace stator::cluster {
namespace {

using Changes = api::Result<std::vector<MetadataChange>>;

std::string name_of(const NodeRecord& node) { return "Node " + std::to_string(node.id.value); }

bool texts_fit(const NodeRecord& node) {
  for (const std::string* text :
       {&node.zone, &node.link_address, &node.client_address, &node.admin_address, &node.version}) {
    if (text->size() > kNodeTextMax) return false;
  }
  return true;
}

// --- bootstrap
// --------------------------------------------------------------------------------------------------------

// Empty where the nodes make sense.
std::string objection(const std::vector<NodeRecord>& nodes) {
  if (nodes.empty()) return "A cluster begins with at least one node";
  if (nodes.size() > kNodesMax)
    return "A cluster has at most " + std::to_string(kNodesMax) + " nodes";
  std::set<model::NodeId> ids;
  std::set<model::ReplicaId> replicas;
  for (const NodeRecord& node : nodes) {
    if (!node.id || !ids.insert(node.id).second)
      return "Node ids must be unique and at least 1; " + std::to_string(node.id.value) + " is not";
    bool own = node.metadata_replica && node.metadata_replica.value < kFirstLateMetadataReplica;
    if (!own || !replicas.insert(node.metadata_replica).second)
      return name_of(node) + " needs a metadata replica of its own, with an id below " +
             std::to_string(kFirstLateMetadataReplica);
    if (node.incarnation == Incarnation{}) return name_of(node) + " has no incarnation";
    if (!texts_fit(node)) return name_of(node) + " has a zone or an address that is too long";
  }
  return {};
}

Changes plan(const ClusterState& state, const Bootstrap& bootstrap) {
  if (bootstrap.cluster_id == ClusterId{}) return api::validation_error("A cluster's id is not all zeros");
  if (state.bootstrapped()) {
    if (state.cluster_id == bootstrap.cluster_id) return std::vector<MetadataChange>{};
    return api::validation_error("Another cluster is bootstrapped here already");
  }
  if (std::string text = objection(bootstrap.nodes); !text.empty())
    return api::validation_error(std::move(text));
  uint32_t min = 0, max = UINT32_MAX;
  for (const NodeRecord& node : bootstrap.nodes) {
    min = std::max(min, node.formats_min);
    max = std::min(max, node.formats_max);
  }
  if (min > max) return api::validation_error("The nodes' versions have no format in common");
  std::vector<MetadataChange> changes(1);
  changes[0].kind = MetadataChange::Kind::kPutCluster;
  changes[0].cluster = {bootstrap.cluster_id, max};
  for (NodeRecord node : bootstrap.nodes) {
    node.metadata_late = false;
    node.metadata_voter = false;  // chosen below, with the rest
    node.retired.clear();
    changes.push_back(put(std::move(node)));
  }
  return changes;
}

// --- a node that starts
// -----------------------------------------------------------------------------------------------

// Empty where the node may come in.
std::string objection(const ClusterState& state, const NodeRecord& node, const NodeRecord* known) {
  if (!texts_fit(node)) return name_of(node) + " has a zone or an address that is too long";
  if (state.active_version < node.formats_min || state.active_version > node.formats_max) {
    return name_of(node) + " reads formats " + std::to_string(node.formats_min) + " to " +
           std::to_string(node.formats_max) + ", and the cluster writes " +
           std::to_string(state.active_version) + ": start another version";
  }
  bool retired = known && std::find(known->retired.begin(), known->retired.end(), node.incarnation) !=
                              known->retired.end();
  if (retired || node.incarnation == Incarnation{}) {
    return name_of(node) + "'s data folder was replaced by a newer one and cannot come back: "
                           "start the node with its newer folder, and keep this one until the cluster is healthy";
  }
  return {};
}

// Every replica on `node` is gone with its folder: others take their places.
void replace_replicas(const ClusterState& state, model::NodeId node, const LiveNodes& live, Allocated& next,
                      std::vector<MetadataChange>& changes) {
  std::map<model::NodeId, size_t> leaders = leaders_by_node(state.partitions);
  for (const auto& [id, before] : state.partitions) {
    Partition partition = before;
    // What was to go is gone; what was there is new, and empty.
    std::erase_if(partition.replicas,
                  [&](const ReplicaPlace& place) { return place.node == node && place.leaving; });
    for (ReplicaPlace& place : partition.replicas) {
      if (place.node != node) continue;
      model::ReplicaId lost = place.id;
      place.id = model::ReplicaId(next.replica++);
      place.late = true;
      if (partition.first_leader == lost) choose_first_leader(partition, live, leaders);
    }
    for (size_t i = 0; partition.split && i < partition.split->replicas.size(); ++i) {
      ReplicaPlace& place = partition.split->replicas[i];
      if (place.node != node) continue;
      const bool was_to_lead = partition.split->first_leader == place.id;
      place.id = model::ReplicaId(next.replica++);
      if (was_to_lead)
        partition.split->first_leader = partition.split->replicas[(i + 1) % partition.split->replicas.size()].id;
    }
    if (partition != before) changes.push_back(put(std::move(partition)));
  }
}

// Those that are kept for group 0 are used up once so many folders were replaced; the others are as good.
model::ReplicaId new_metadata_replica(Allocated& next) {
  return model::ReplicaId(next.metadata_replica < kFirstReplica ? next.metadata_replica++ : next.replica++);
}

// A node that there never was: all of it is new. REQUIRES: no objection() to it.
Changes add(const ClusterState& state, NodeRecord node) {
  const model::NodeId first = state.next_node_id();
  if (!node.id) node.id = first;
  if (!is_unused_node_id(state, node.id)) {
    return api::validation_error(name_of(node) + " was removed from this cluster: give another "
                                 "--node-id, from " + std::to_string(first.value) + ", or none");
  }
  if (state.nodes.size() >= kNodesMax)
    return api::validation_error("A cluster has at most " + std::to_string(kNodesMax) + " nodes");
  Allocated next = state.allocated;
  node.metadata_replica = new_metadata_replica(next);
  node.metadata_late = true;
  node.retired.clear();
  node.phase = NodePhase::kMember;
  std::vector<MetadataChange> changes{put(node), put(next)};
  take_node_id(state, node.id, changes);
  return changes;
}

const NodeRecord* find_known(const ClusterState& state, const NodeRecord& node) {
  if (node.id) return state.find(node.id);
  for (const auto& [id, known] : state.nodes) {
    if (known.incarnation == node.incarnation) return &known;
  }
  return nullptr;
}

Changes plan(const ClusterState& state, const RegisterNode& command, const LiveNodes& live) {
  if (!state.bootstrapped()) return api::service_unavailable("The cluster is not bootstrapped yet", 100);
  const NodeRecord* known = find_known(state, command.node);
  if (std::string text = objection(state, command.node, known); !text.empty())
    return api::validation_error(std::move(text));
  NodeRecord node = command.node;
  if (!known) return add(state, std::move(node));
  node.id = known->id;
  node.phase = known->phase == NodePhase::kLeaving ? NodePhase::kLeaving : NodePhase::kMember;
  node.metadata_replica = known->metadata_replica;
  node.metadata_late = known->metadata_late;
  node.metadata_voter = known->metadata_voter;
  node.retired = known->retired;
  if (node == *known) return std::vector<MetadataChange>{};
  if (node.incarnation == known->incarnation) return std::vector<MetadataChange>{put(std::move(node))};

  Allocated next = state.allocated;
  node.metadata_replica = new_metadata_replica(next);
  node.metadata_late = true;
  if (node.retired.size() >= kRetiredIncarnationsMax) node.retired.erase(node.retired.begin());
  node.retired.push_back(known->incarnation);
  std::vector<MetadataChange> changes{put(std::move(node))};
  replace_replicas(state, known->id, live, next, changes);
  changes.push_back(put(next));
  return changes;
}

Changes plan(const ClusterState& state, const ForgetTable& command) {
  std::vector<MetadataChange> changes;
  const model::Table* table = state.find(command.table);
  if (!table || table->deleted == model::Stamp{}) return changes;
  for (const Partition* partition : state.partitions_of(command.table)) {
    changes.emplace_back().kind = MetadataChange::Kind::kDeletePartition;
    changes.back().partition = *partition;
  }
  changes.emplace_back().kind = MetadataChange::Kind::kDeleteTable;
  changes.back().table = *table;
  return changes;
}

Changes plan_command(const ClusterState& state, const MetadataCommand& command, const LiveNodes& live) {
  if (const auto* bootstrap = std::get_if<Bootstrap>(&command)) return plan(state, *bootstrap);
  if (const auto* node = std::get_if<RegisterNode>(&command)) return plan(state, *node, live);
  if (const auto* folder = std::get_if<CondemnFolder>(&command)) return plan_condemnation(state, *folder);
  if (const auto* replicas = std::get_if<ReplaceReplicas>(&command)) return plan_replacement(state, *replicas, live);
  if (const auto* split = std::get_if<SplitPartition>(&command)) return plan_split(state, *split, live);
  if (const auto* split = std::get_if<FinishSplit>(&command)) return plan_split(state, *split);
  if (const auto* table = std::get_if<ForgetTable>(&command)) return plan(state, *table);
  return plan_move(state, command, live);
}

}  // namespace

Changes plan_changes(const ClusterState& state, const MetadataCommand& command, const LiveNodes& live) {
  if (std::holds_alternative<ChooseVoters>(command)) return better_metadata_voters(state, live);
  Changes changes = plan_command(state, command, live);
  if (changes.ok()) choose_metadata_voters(state, live, *changes);
  return changes;
}

}  // namespace stator::cluster
