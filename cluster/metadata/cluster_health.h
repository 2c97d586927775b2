// How healthy the cluster looks from one node: the figures behind the cluster's metrics and GET /cluster. Pure.
#pragma once

#include <cstddef>
#include <set>

#include "cluster/metadata/sight.h"

namespace stator::cluster {

struct ClusterHealth {
  size_t nodes = 0;
  size_t nodes_connected = 0;  // this one included
  bool has_majority = false;   // of group 0's voters
  bool all_voters_connected = false;
  size_t partitions = 0;  // without group 0, as are the next
  size_t leaderless = 0;
  size_t under_replicated = 0;  // fewer replicas are current than the partition should have
  size_t moving = 0;
  size_t splitting = 0;
};

// `connected` has this node, and those that it reaches and that have the data folder that `state` knows.
bool reaches_majority(const ClusterState& state, const std::set<model::NodeId>& connected);
ClusterHealth assess_health(const ClusterState& state, const std::set<model::NodeId>& connected, const Sight& sight);

}  // namespace stator::cluster
