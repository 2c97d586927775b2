// What group 0's leader finds to do about nodes and replicas: nodes that are away or have left, replicas that should be
// elsewhere, leaderships that are uneven, partitions that should split. Asked now and then; it names a few steps, which go
// through group 0's log as commands (metadata_command.h) and may come to nothing there. Slow on purpose: at most
// kMovesPerNode replicas are on their way to a node, and nothing is evened out while anything needs a repair. Zones come
// first, then busy nodes (spread_plan.h), how many a node has, and their bytes. Memory for vectors comes before all
// of these but zones (vector_placement.h). No replica goes where it does not fit (disk_space.h). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/load/split_policy.h"
#include "cluster/metadata/cluster_state.h"
#include "cluster/wire/disk_usage.h"
#include "cluster/wire/leadership.h"
#include "cluster/wire/load_report.h"
#include "cluster/wire/verdict.h"
#include "cluster/log/metadata_command.h"
#include "raft/entry.h"

namespace stator::cluster {

// Replicas that may be on their way to one node: each costs it a snapshot. To even out, a leader sends about as many.
inline constexpr size_t kMovesPerNode = 2;
// Commands of one look; in a large cluster, kMovesPerNode for each node.
inline constexpr size_t kStepsMax = 16;
// Partitions that may be splitting at a time because their leaders would have it.
inline constexpr size_t kSplitsMax = 4;
// What is gained by evening out bytes is at least this and an eighth of what a node has on average: more than
// what changes from minute to minute, and worth the copying.
inline constexpr uint64_t kBytesGainMin = 1'000'000'000;
// Nodes differ by at least so many replicas, or leaderships, before one goes to the other: one less, and it would come
// back.
inline constexpr size_t kUnevenMin = 2;

// What is known of a node now, from the link and from its reports.
struct NodeSight {
  bool live = false;              // reached by group 0's leader
  bool clock_astray = false;      // leads nothing (clock_watch.h)
  uint64_t silent_micros = 0;     // for how long nobody has reached it; 0: somebody does
  Verdict verdict = {};
  uint64_t vector_memory_bytes = 0;  // 0: none, or not known
  std::optional<DiskUsage> disk = std::nullopt;  // empty if the node does not report one
  bool awaits_report = false;                    // it has just connected, so `disk` is not known yet
};

struct Sight {
  std::map<model::NodeId, NodeSight> nodes;            // those that are left out are not live
  std::map<model::PartitionId, Leadership> groups;     // of those that are led: what their leaders reported last
  raft::Membership metadata_members;                   // group 0's own, committed
  uint64_t replace_dead_after_micros = 0;              // 0: never
  std::map<model::PartitionId, model::NodeId> leaders;  // the nodes that reported `groups`
  LoadReports loads;
  SplitPolicy split_policy;

  const NodeSight& of(model::NodeId node) const {
    static const NodeSight kUnseen;
    const auto it = nodes.find(node);
    return it == nodes.end() ? kUnseen : it->second;
  }
  bool is_dead(model::NodeId node) const {
    return replace_dead_after_micros != 0 && !of(node).live && of(node).silent_micros >= replace_dead_after_micros;
  }
  // Null if the partition has no leader.
  const Leadership* group(model::PartitionId partition) const {
    const auto it = groups.find(partition);
    return it == groups.end() ? nullptr : &it->second;
  }
};

// In the order in which they are to be submitted.
std::vector<MetadataCommand> next_steps(const ClusterState& state, const Sight& sight);

}  // namespace stator::cluster
