// Nodes that join, leave or stay unreachable, and what operators ask about them. Group 0's leader decides; other nodes relay
// requests to it. On the metadata actor; nothing blocks.
#pragma once

#include <chrono>

#include "actors/metadata/cluster_view.h"
#include "actors/metadata/splits.h"
#include "actors/runtime/job.h"
#include "cluster/metadata/rebalance.h"

namespace stator::actors {

// A node as group 0 first records it, before the node has registered its version.
cluster::NodeRecord initial_node_record(const model::NodeIdentity& member);

// What this node sees of the nodes, without the groups and their load. Any thread.
cluster::Sight observe_nodes(const ClusterView& view, const cluster::ClusterState& state);
// What this node sees of the cluster. A node is live only if it is connected with the data folder that `state` names. Any thread.
cluster::Sight observe_folders(const ClusterView& view, const cluster::ClusterState& state);
// The figures behind the cluster's metrics. Any thread.
cluster::ClusterHealth observe_health(const ClusterView& view);

// What leaders have sent to the replicas that are still catching up, in the whole cluster. Copies wait for each other, so any
// change of this is progress for a command that waits for one of them. Any thread.
uint64_t copied_bytes(const ClusterView& view, const cluster::ClusterState& state);

// Submits the next commands of cluster/metadata/rebalance.h. The step lasts until they are answered.
void rebalance_replicas(ClusterView& view, cluster::Planner& planner, const JobStep& step);

// `body` is an encoded JoinRequest.
void answer_join(ClusterView& view, const net::LinkBody& body, std::chrono::steady_clock::time_point deadline, net::Reply reply);
// `body` is an encoded AdministerRequest.
void answer_administer(const ClusterView& view, const SplitCoordinator& splits, const net::LinkBody& body,
                       std::chrono::steady_clock::time_point deadline, net::Reply reply);

}  // namespace stator::actors
