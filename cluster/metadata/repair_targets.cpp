// The missing space is found by placing all displaced replicas at once, each on the node that lacks the least.
#include "cluster/metadata/repair_targets.h"

#include <algorithm>

#include "cluster/metadata/disk_space.h"
#include "cluster/metadata/move_plan.h"
#include "model/text.h"
#include "raft/membership.h"

namespace stator::cluster {
namespace {

bool is_being_copied(const Sight& sight, const Partition& partition, const ReplicaPlace& place) {
  const Leadership* group = sight.group(partition.id);
  return place.late && !place.leaving && group != nullptr && !group->members.voters.empty() &&
         !raft::is_voter(group->members, place.id);
}

// A node that has lost its folder does not even begin a copy that would not fit (actors/node/copy_admission.h). A move was
// planned to fit, and may have used up most of its room by now.
bool is_stuck_copy(const Sight& sight, const Partition& partition, const ReplicaPlace& place) {
  const auto& disk = sight.of(place.node).disk;
  if (!disk || !is_being_copied(sight, partition, place)) return false;
  if (!disk->takes_copies()) return true;
  const uint64_t bytes = std::min(replica_disk_bytes(sight.group(partition.id)->totals), kReplayedCopyBytesMax);
  const uint64_t needed = bytes + replay_overhead_bytes(bytes, disk->borrowable_bytes());
  return disk->free_bytes - disk->reserved_bytes <= needed && std::ranges::none_of(partition.replicas, &ReplicaPlace::leaving);
}

std::string rounded_up_size(uint64_t bytes) {
  const uint64_t megabytes = (bytes >> 20U) + 1;
  return megabytes < 10'000 ? std::to_string(megabytes) + " MB" : std::to_string((bytes >> 30U) + 1) + " GB";
}

}  // namespace

size_t replicas_in_zone(const ClusterState& state, const Partition& partition, const std::string& zone,
                        const ReplicaPlace* without) {
  return static_cast<size_t>(std::ranges::count_if(partition.replicas, [&](const ReplicaPlace& place) {
    const NodeRecord* node = state.find(place.node);
    return &place != without && !place.leaving && node != nullptr && node->zone == zone;
  }));
}

std::set<std::string> crowded_zones(const ClusterState& state) {
  std::set<std::string> zones;
  for (const auto& [id, partition] : state.partitions) {
    for (const ReplicaPlace& place : partition.replicas) {
      const NodeRecord* node = state.find(place.node);
      if (node != nullptr && replicas_in_zone(state, partition, node->zone, nullptr) > 1) zones.insert(node->zone);
    }
  }
  return zones;
}

const ReplicaPlace* displaced_replica(const ClusterState& state, const Sight& sight, const Partition& partition) {
  const ReplicaPlace* displaced = nullptr;
  for (const ReplicaPlace& place : partition.replicas) {
    const NodeRecord* node = state.find(place.node);
    const bool stuck = is_stuck_copy(sight, partition, place);
    if (!place.leaving && (stuck || node == nullptr || node->phase != NodePhase::kMember)) displaced = &place;
  }
  return displaced;
}

std::vector<model::NodeId> repair_targets(const ClusterState& state, const Sight& sight, const Partition& partition,
                                          const ReplicaPlace* from) {
  std::vector<model::NodeId> targets;
  for (const auto& [id, node] : state.nodes) {
    if (node.phase == NodePhase::kMember && std::ranges::count(partition.replicas, id, &ReplicaPlace::node) == 0)
      targets.push_back(id);
  }
  std::erase_if(targets, [&](model::NodeId node) {
    return !sight.of(node).live || !sight.of(node).verdict.without(Impairment::kDiskFull).takes_replicas();
  });
  const auto works = [&](const ReplicaPlace& place) {
    return (&place == from || place.leaving) && sight.of(place.node).live && !is_being_copied(sight, partition, place);
  };
  const auto source = std::ranges::find_if(partition.replicas, works);
  if (source != partition.replicas.end()) {
    const auto crowd = [&](model::NodeId node) { return replicas_in_zone(state, partition, state.nodes.at(node).zone, from); };
    const auto is_worse = [&](model::NodeId node) { return crowd(node) > crowd(source->node); };
    // A decommission waits for disk space, but not for a node that is down. The replicas return to its zone when it is back.
    const bool may_stay = state.nodes.at(source->node).phase == NodePhase::kMember;
    if (may_stay || !std::ranges::all_of(targets, is_worse)) std::erase_if(targets, is_worse);
  }
  return targets;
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
  DiskSpace disks(state, sight);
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
      if (from == &*copy || std::ranges::none_of(partition.replicas, &ReplicaPlace::leaving)) count_if_short(copy->node);
      continue;
    }
    if (from == nullptr && partition.replicas.size() >= kReplicasPerPartition) continue;
    const std::vector<model::NodeId> targets = repair_targets(state, sight, partition, from);
    if (targets.empty()) continue;
    const model::NodeId to = std::ranges::min(targets, {}, [&](auto node) { return disks.missing_bytes(node, partition.id); });
    disks.add_move(partition.id, {}, to);
    count_if_short(to);
  }
  return missing;
}

std::string why_replicas_stay(const ClusterState& state, const Sight& sight, model::NodeId node) {
  if (moves_paused(state)) return "moves are paused until `stator cluster resume-moves`";
  if (find_missing_space(state, sight).replicas != 0) return "other nodes lack disk space; `stator cluster status` says how much";
  for (const auto& [id, partition] : state.partitions) {
    const ReplicaPlace* from = displaced_replica(state, sight, partition);
    if (from != nullptr && from->node == node && repair_targets(state, sight, partition, from).empty())
      return "the nodes that could take its place are down or impaired";
  }
  return {};
}

}  // namespace stator::cluster
