// Where the replicas of a new table go, and which of them leads first. The same inputs give the same places;
// the result goes into group 0's log, so that replicas need not agree on which nodes are live. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cluster/metadata/directory.h"
#include "cluster/log/partition.h"
#include "model/ids.h"

namespace stator::cluster {

// Replicas of a partition, where there are so many nodes.
inline constexpr size_t kReplicasPerPartition = 3;

// Whether a node answers now, as the carrier sees it. Called while group 0's leader evaluates, on its thread.
// Empty: all do.
using LiveNodes = std::function<bool(model::NodeId)>;

struct ClusterState;
struct Sight;

// Returns `count` partitions of a new table, with ids from `next`. Each gets kReplicasPerPartition replicas, or one on each node
// if there are fewer, where PlanRules chooses. `expected_bytes` is the size that the whole table is about to reach. If that is
// zero, `sight` needs no groups. REQUIRES: `state` has a node that stays.
std::vector<Partition> place_partitions(const ClusterState& state, const Sight& sight, uint32_t count, uint64_t expected_bytes,
                                        Allocated& next);

// How many partitions each node is to lead.
std::map<model::NodeId, size_t> leaders_by_node(const PartitionSet& partitions);

// Another first leader for a partition: a replica that has the data, that answers, whose node is to lead the fewest, which
// then counts it. REQUIRES: a place that is not leaving.
void choose_first_leader(Partition& partition, const LiveNodes& live, std::map<model::NodeId, size_t>& leaders);

}  // namespace stator::cluster
