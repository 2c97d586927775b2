// HealthMonitor: what this node can tell of the health of the cluster, for its metrics and GET /cluster. Any thread.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <unordered_map>

#include "actors/metadata/leader_routes.h"
#include "actors/metadata/peer_state.h"
#include "actors/partition/held_replicas.h"
#include "cluster/metadata/cluster_health.h"
#include "monitoring/metrics.h"
#include "os/published.h"

namespace stator::actors {

class HealthMonitor {
 public:
  // All outlive it. `alone`: this is a single process.
  HealthMonitor(const HeldReplicas& replicas, const LeaderRoutes& leaders, const PeerTable& peers, bool alone,
                monitoring::Metrics& metrics);

  // In all of these, `self` is this node.
  // `sight` is from observe_folders().
  cluster::ClusterHealth health(model::NodeId self, const cluster::ClusterState& state, const cluster::Sight& sight) const;
  bool has_majority(model::NodeId self) const;
  // False if the partition has no leader, or a replica has not answered its leader yet.
  bool knows_lag(const cluster::Partition& partition) const;
  // From a scrape hook.
  void collect(model::NodeId self, const cluster::ClusterHealth& health, monitoring::Scrape& out);

  void count_leader_change() { leader_changes_.Increment(); }
  void count_split() { splits_.Increment(); }
  // Of the requests that are forwarded to `peer`.
  prometheus::Histogram& request_durations(model::NodeId peer);

 private:
  using Clock = std::chrono::steady_clock;
  struct Backlog {
    raft::Index committed = 0;  // what the follower was first seen to lack
    Clock::time_point since;
  };

  std::set<model::NodeId> connected_nodes(const cluster::ClusterState& state, model::NodeId self) const;
  void collect_peers(const cluster::ClusterState& state, model::NodeId self, monitoring::Scrape& out);
  void collect_tables(const cluster::ClusterState& state, monitoring::Scrape& out);
  double follower_lag_seconds();

  const HeldReplicas& replicas_;
  const LeaderRoutes& leaders_;
  const PeerTable& peers_;
  const bool alone_;
  monitoring::Metrics& metrics_;
  prometheus::Counter& leader_changes_;
  prometheus::Counter& splits_;
  const monitoring::Histograms peer_requests_;
  os::Published<std::map<model::NodeId, prometheus::Histogram*>> by_peer_;
  std::unordered_map<model::PartitionId, Backlog> backlogs_;  // the scrape hook's
};

}  // namespace stator::actors
