// The planner's vocabulary: a step, its purpose, and the objections to it (docs/internals/planner.md). Plain values; pure.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/log/metadata_command.h"
#include "cluster/metadata/cluster_state.h"

namespace stator::cluster {

// Those from kZones to kEvenness are the terms of the score, the most important first. A step must not raise an earlier term.
enum class Purpose : uint8_t { kNewTable, kRepair, kZones, kDisks, kVectors, kLoad, kEvenness, kSize, kThroughput };

struct PlanStep {
  enum class Kind : uint8_t { kCopy, kLead, kSplit };

  Kind kind = Kind::kCopy;
  Purpose purpose = Purpose::kRepair;
  const Partition* partition = nullptr;
  model::NodeId to = {};               // the node that gets a replica or the leadership
  const ReplicaPlace* from = nullptr;  // the replica that the copy replaces; null if the partition gets one more
  std::string split_at = {};
  uint64_t expected_bytes = 0;  // of a new table's partition, once it has been filled
};

// In the order in which they are checked, so a step with a greater one is closer to being allowed.
enum class Objection : uint8_t {
  // These depend on the target, so another node may be suitable.
  kWrongNode,
  kSharesZone,
  kNodeDown,
  kNoRoom,
  kNodeImpaired,
  kFillsDisk,
  kVectorMemory,
  kMakesBusy,
  // With these, the target is suitable, but the step has to wait.
  kPaused,
  kReplicaDown,
  kHoldsGraphs,
  kBeingFilled,
  kTooManyAtOnce,
  kBackingOff,
  kNoLeader,
  kChanging,
  kFollowerLags,
  kNone,
};

constexpr bool rejects_target(Objection objection) { return objection < Objection::kPaused; }

// Returns null if the node has no replica of the partition.
const ReplicaPlace* replica_on(const Partition& partition, model::NodeId node);

MetadataCommand command_for(const PlanStep& step);

// For example, "moving partition 7 of Orders from node 1 to node 4 to even out the nodes".
std::string describe_step(const ClusterState& state, const PlanStep& step);
// For example, "node 4 has too little disk space".
std::string describe_objection(const PlanStep& step, Objection objection);

}  // namespace stator::cluster
