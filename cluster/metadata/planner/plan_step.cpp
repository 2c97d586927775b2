// Turns steps into commands and into words.
#include "cluster/metadata/planner/plan_step.h"

#include <algorithm>

namespace stator::cluster {
namespace {

std::string step_node_name(model::NodeId node) { return "node " + std::to_string(node.value); }

const char* purpose_text(Purpose purpose) {
  switch (purpose) {
    case Purpose::kNewTable:
      return "for a new table";
    case Purpose::kRepair:
      return "to replace a replica that cannot stay";
    case Purpose::kZones:
      return "to spread it over the zones";
    case Purpose::kDisks:
      return "to relieve a disk";
    case Purpose::kVectors:
      return "to free memory for vectors";
    case Purpose::kLoad:
      return "to relieve a busy node";
    case Purpose::kEvenness:
      return "to even out the nodes";
    case Purpose::kSize:
      return "for its size";
    case Purpose::kThroughput:
      return "for its throughput";
  }
  return "";
}

}  // namespace

const ReplicaPlace* replica_on(const Partition& partition, model::NodeId node) {
  for (const ReplicaPlace& place : partition.replicas) {
    if (place.node == node) return &place;
  }
  return nullptr;
}

MetadataCommand command_for(const PlanStep& step) {
  const model::PartitionId id = step.partition->id;
  if (step.kind == PlanStep::Kind::kSplit) return SplitPartition{id, step.split_at};
  if (step.kind == PlanStep::Kind::kLead) return PreferLeader{id, replica_on(*step.partition, step.to)->id};
  return MoveReplica{id, step.from != nullptr ? step.from->id : model::ReplicaId(), step.to, step.purpose == Purpose::kLoad};
}

std::string describe_step(const ClusterState& state, const PlanStep& step) {
  std::string subject = "partition " + std::to_string(step.partition->id.value);
  if (const model::Table* table = state.find(step.partition->table)) subject += " of " + table->name;
  const std::string target = step.to ? " to " + step_node_name(step.to) : "";
  const std::string rest = target + " " + purpose_text(step.purpose);
  if (step.kind == PlanStep::Kind::kSplit) return "splitting " + subject + rest;
  if (step.kind == PlanStep::Kind::kLead) return "passing the leadership of " + subject + rest;
  if (step.from == nullptr) return "adding a replica of " + subject + target;
  if (replica_on(*step.partition, step.to) != nullptr)
    return "cancelling the move of " + subject + " to " + step_node_name(step.from->node);
  return "moving " + subject + " from " + step_node_name(step.from->node) + rest;
}

std::string describe_objection(const PlanStep& step, Objection objection) {
  const std::string node = step_node_name(step.to);
  switch (objection) {
    case Objection::kWrongNode:
      return "no other node can take it";
    case Objection::kSharesZone:
      return "that would put two replicas into one zone";
    case Objection::kNodeDown:
      return node + " is down or impaired";
    case Objection::kNoRoom:
      return node + " has too little disk space";
    case Objection::kNodeImpaired:
      return node + " is impaired";
    case Objection::kFillsDisk:
      return "the disk of " + node + " would be fuller than the others";
    case Objection::kVectorMemory:
      return node + " has too little memory for vectors";
    case Objection::kMakesBusy:
      return "that could overload a node";
    case Objection::kPaused:
      return "moves are paused until `stator cluster resume-moves`";
    case Objection::kReplicaDown:
      return "one of its replicas is on a node that is down";
    case Objection::kHoldsGraphs:
      return "that replica leads a vector index";
    case Objection::kBeingFilled:
      return "it is still being filled, so its size is not known";
    case Objection::kTooManyAtOnce:
      return "others have to finish first";
    case Objection::kBackingOff:
      return "the last attempts had no lasting effect";
    case Objection::kNoLeader:
      return "it has no leader";
    case Objection::kChanging:
      return "another change to it is in progress";
    case Objection::kFollowerLags:
      return "one of its followers lags behind";
    case Objection::kNone:
      break;
  }
  return {};
}

}  // namespace stator::cluster
