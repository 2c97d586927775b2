// The missing space is found by placing all displaced replicas at once, each on the node that lacks the least.
#include "cluster/metadata/planner/repair_plan.h"

#include <algorithm>

#include "cluster/metadata/move_plan.h"
#include "cluster/metadata/planner/plan_rules.h"
#include "cluster/metadata/replica_condition.h"
#include "model/text.h"

namespace stator::cluster {
namespace {

// A node that has lost its folder does not even begin a copy that would not fit (actors/node/copy_admission.h). A move was
// planned to fit, and may have used up most of its room by now.
bool is_stuck_copy(const Sight& sight, const Partition& partition, const ReplicaPlace& place) {
  const auto& disk = sight.of(place.node).disk;
  if (!disk || !is_being_copied(sight, partition, place)) return false;
  if (!disk->takes_copies()) return true;
  const uint64_t bytes = std::min(replica_disk_bytes(sight.group(partition.id)->totals), kReplayedCopyBytesMax);
  const uint64_t needed = bytes + replay_overhead_bytes(bytes, disk->borrowable_bytes());
  return disk->free_bytes - disk->reserved_bytes <= needed && !is_moving(partition);
}

std::string rounded_up_size(uint64_t bytes) {
  const uint64_t megabytes = (bytes >> 20U) + 1;
  return megabytes < 10'000 ? std::to_string(megabytes) + " MB" : std::to_string((bytes >> 30U) + 1) + " GB";
}

PlanStep repair_step(const PlanRules& rules, const Partition& partition, const ReplicaPlace* from) {
  PlanStep step{PlanStep::Kind::kCopy, Purpose::kRepair, &partition, {}, from};
  step.to = rules.choose_node(step);
  return step;
}

// The leadership of a vector index leaves before its replica does. Returns whether the move has to wait for that.
bool hands_over_first(PlanRules& rules, const Partition& partition, const ReplicaPlace& from) {
  const NodeSight& source = rules.sight().of(from.node);
  if (!rules.holds_graphs(partition, from) || !abilities_of({source.live, source.verdict}).leads) return false;
  if (rules.objection_to_change(partition, Purpose::kRepair) != Objection::kNone) return false;
  if (rules.may_lead(preferred_leader_node(partition))) {
    rules.note_wait(repair_step(rules, partition, &from), Objection::kHoldsGraphs);
    return true;
  }
  PlanStep best;
  for (const ReplicaPlace& place : partition.replicas) {
    const PlanStep step{PlanStep::Kind::kLead, Purpose::kRepair, &partition, place.node};
    if (rules.objection_to(step) == Objection::kNone && (!best.to || rules.vectors().has_room(step.to, partition.id)))
      best = step;
  }
  return best.to && rules.propose(best);
}

}  // namespace

const ReplicaPlace* displaced_replica(const ClusterState& state, const Sight& sight, const Partition& partition) {
  const ReplicaPlace* displaced = nullptr;
  const ReplicaPlace* paused = nullptr;  // it still votes and may catch up, so the others go first
  for (const ReplicaPlace& place : partition.replicas) {
    if (place.leaving) continue;
    const NodeRecord* node = state.find(place.node);
    if (is_stuck_copy(sight, partition, place) || node == nullptr || node->phase != NodePhase::kMember) displaced = &place;
    if (abilities_of(sight, partition, place).condition == ReplicaCondition::kPaused) paused = &place;
  }
  return displaced != nullptr || is_moving(partition) ? displaced : paused;
}

void plan_repairs(PlanRules& rules) {
  for (const auto& [id, partition] : rules.state().partitions) {
    const ReplicaPlace* from = displaced_replica(rules.state(), rules.sight(), partition);
    if (from != nullptr && partition.replicas.size() < kRepairPlacesMax && !hands_over_first(rules, partition, *from))
      rules.propose(repair_step(rules, partition, from));
  }
  const size_t wanted = std::min(rules.nodes().size(), kReplicasPerPartition);
  for (const auto& [id, partition] : rules.state().partitions) {
    if (partition.replicas.size() < wanted) rules.propose(repair_step(rules, partition, nullptr));
  }
}

std::string MissingSpace::text() const {
  if (replicas == 0) return {};
  std::vector<std::string> nodes;
  nodes.reserve(bytes.size());
  for (const auto& [node, missing] : bytes) nodes.push_back(rounded_up_size(missing) + " on node " + std::to_string(node.value));
  return "there is no room for " + std::to_string(replicas) + (replicas == 1 ? " replica" : " replicas") +
         ": the disks lack about " + model::joined(nodes, ", ");
}

MissingSpace find_missing_space(const ClusterState& state, const Sight& sight) {
  const PlanRules rules(state, sight);
  DiskSpace disks = rules.disks();
  MissingSpace missing;
  const auto count_if_short = [&](model::NodeId node) {
    if (disks.missing_bytes(node) == 0) return;
    ++missing.replicas;
    missing.bytes[node] = disks.missing_bytes(node);
  };
  for (const auto& entry : state.partitions) {
    const Partition& partition = entry.second;
    if (sight.group(partition.id) == nullptr) continue;
    const ReplicaPlace* from = displaced_replica(state, sight, partition);
    const auto copy =
        std::ranges::find_if(partition.replicas, [&](const auto& one) { return is_being_copied(sight, partition, one); });
    if (copy != partition.replicas.end()) {
      // A move was planned to fit. A node with a new data folder gets its replicas back whatever the size of its disk.
      if (from == &*copy || !is_moving(partition)) count_if_short(copy->node);
      continue;
    }
    if (from == nullptr && partition.replicas.size() >= kReplicasPerPartition) continue;
    std::vector<model::NodeId> targets;
    for (const auto& [to, node] : rules.nodes()) {
      const Objection objection = rules.objection_to({PlanStep::Kind::kCopy, Purpose::kRepair, &partition, to, from});
      if (objection >= Objection::kNoRoom && replica_on(partition, to) == nullptr) targets.push_back(to);
    }
    if (targets.empty()) continue;
    const double bytes = disks.bytes_of(partition.id);
    const model::NodeId to = std::ranges::min(targets, {}, [&](auto node) { return disks.missing_bytes(node, bytes); });
    disks.add_move(bytes, {}, to);
    count_if_short(to);
  }
  return missing;
}

std::string why_replicas_stay(const ClusterState& state, const Sight& sight, model::NodeId node) {
  if (moves_paused(state)) return describe_objection({}, Objection::kPaused);
  if (find_missing_space(state, sight).replicas != 0) return "other nodes lack disk space; `stator cluster status` says how much";
  const PlanRules rules(state, sight);
  for (const auto& [id, partition] : state.partitions) {
    const ReplicaPlace* from = displaced_replica(state, sight, partition);
    if (from != nullptr && from->node == node && rules.objection_to(repair_step(rules, partition, from)) < Objection::kNoRoom)
      return "the nodes that could take its place are down or impaired";
  }
  return {};
}

bool leaves_for_crowded_zone(const ClusterState& state, const Sight& sight, model::NodeId node) {
  const PlanRules rules(state, sight);
  return std::ranges::any_of(state.partitions, [&](const auto& entry) {
    const ReplicaPlace* from = replica_on(entry.second, node);
    if (from == nullptr) return false;
    const PlanStep step = repair_step(rules, entry.second, from);
    const int crowd = replicas_in_zone_of(state, step, node);
    if (from->leaving) return replicas_in_zone_of(state, step, entry.second.replicas.back().node) > crowd + 1;
    return rules.objection_to(step) >= Objection::kNoRoom && replicas_in_zone_of(state, step, step.to) > crowd;
  });
}

}  // namespace stator::cluster
