// ClusterView: where the parts of a node publish what they know about it and its cluster. Each field names its writer, and any
// thread may read it. It takes no decisions.
//
// Locks, outermost first: ReplicaManager's, then LeaderReports' or NodeHealth's, then that of `leaders`, then that of `replicas`.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "actors/metadata/cluster_clock.h"
#include "actors/metadata/cluster_members.h"
#include "actors/metadata/cluster_options.h"
#include "actors/metadata/health_monitor.h"
#include "actors/metadata/id_claims.h"
#include "actors/metadata/leader_routes.h"
#include "actors/metadata/load_board.h"
#include "actors/metadata/metadata_barrier.h"
#include "actors/metadata/metadata_group.h"
#include "actors/metadata/node_facts.h"
#include "actors/metadata/peer_connections.h"
#include "actors/metadata/verdict_board.h"
#include "actors/partition/held_replicas.h"
#include "actors/partition/led_partitions.h"
#include "actors/runtime/job_leases.h"
#include "actors/runtime/tick_demand.h"
#include "actors/upkeep/standstill_watch.h"
#include "cluster/load/split_policy.h"
#include "cluster/wire/init_messages.h"
#include "consumers/idle_members.h"
#include "net/link/mesh.h"
#include "os/published.h"

namespace stator::actors {

class ClusterView {
 public:
  using StatePtr = std::shared_ptr<const cluster::ClusterState>;
  ClusterView(std::optional<ClusterOptions> cluster, uint32_t readable_format, std::function<bool()> store_damaged,
              monitoring::Metrics& metrics);

  bool alone() const { return !options; }
  // Group 0's state; null until it is known.
  StatePtr state() const { return replicas.desired_state(); }
  // None until a new node has been admitted.
  model::NodeId self() const { return self_.load(); }
  void set_self(model::NodeId id) { self_ = id; }
  // The node that serves group 0; none if this node knows of none.
  model::NodeId metadata_leader() const { return leaders.find({}); }
  bool has_leader(model::PartitionId partition) const;
  // Whether this node, or any node, can serve. That a peer is unreachable is not part of its verdict.
  cluster::Verdict verdict() const;
  cluster::Verdict verdict_of(model::NodeId node) const;
  std::optional<cluster::DiskUsage> disk_of(model::NodeId node) const {
    return node == self() ? facts.own_disk() : facts.of(node).disk;
  }
  bool connected(model::NodeId node) const;
  // Every group that is led here has the desired members, and all of them are up to date.
  bool fully_replicated() const;

  // How this node introduces itself. Both require a cluster of several.
  cluster::Member self_member() const;
  net::LinkIdentity identity() const;
  // Passes a request on to another node, and its answer back.
  void relay(model::NodeId to, uint16_t kind, const net::LinkBody& body, std::chrono::steady_clock::time_point deadline,
             net::Reply reply) const;

  const std::optional<ClusterOptions> options;  // nothing: a cluster of one
  const uint32_t formats_max;
  const uint64_t boot_epoch;             // random, for this process
  cluster::Incarnation incarnation{};    // of the data folder; set before other threads start
  uint64_t vector_memory_bytes = 0;      // the limit of the vector caches; set at the same time
  cluster::SplitPolicy split_policy;     // set at the same time
  std::string build;                     // likewise
  uint64_t stream_retention_micros = 0;  // likewise

  HeldReplicas replicas;           // ReplicaManager
  LedPartitions led;               // the partition actors
  LeaderRoutes leaders{replicas};  // LeaderReports and ReplicaManager
  PeerConnections connections;     // the link's thread
  ClusterMembers members;          // the metadata actor, as for the next
  StandstillWatch standstill;
  IdClaims claims;         // the metadata actor
  NodeFacts facts;         // LeaderReports and FolderKeeper
  VerdictBoard verdicts;   // HealthKeeper
  LoadBoard loads;         // LoadMonitor for this node, and the link's thread for its peers
  ClusterClock clock;      // the link's thread and the metadata actor
  JobLeases job_leases;    // the backup actor for this node, and the link's thread for its peers
  MetadataGroup metadata;  // group 0's replica

  os::Published<std::string> planner_status;  // the metadata actor, while it leads group 0

  consumers::IdleMembers idle_members{idle_member_peers()};  // the threads of triggers
  mutable TickDemand ticks;                                  // whoever waits for the next tick

  std::atomic<bool> differs_from_majority{false};  // in its settings; AgreementCheck, as for the next
  std::atomic<bool> keeps_stream_records{false};   // another node has, or may have, a longer retention

  HealthMonitor monitor;
  MetadataBarrier barrier;
  std::atomic<net::Mesh*> link{nullptr};  // set before group 0's replica starts; stays null in a cluster of one

  std::atomic<bool> clock_astray{false};  // more than a second off the peers'
  std::atomic<bool> handing_over{false};  // leaderships go to other nodes, and do not come back
  std::atomic<bool> stopping{false};

 private:
  void ask_for_barrier(MetadataBarrier::Asked asked);
  consumers::IdleMembers::Peers idle_member_peers() const;

  std::atomic<model::NodeId> self_;
  const std::function<bool()> store_damaged_;
};

}  // namespace stator::actors
