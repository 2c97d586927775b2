// ReplicaManager: makes this node's replicas follow group 0's state. It starts group 0's own replica, opens and closes those of
// partitions, and publishes the routes. HeldReplicas works out what has to change; this carries it out. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "actors/node/health/node_health.h"
#include "actors/node/leader_reports.h"
#include "actors/node/node_storage.h"
#include "actors/partition/awake_replicas.h"
#include "actors/replica/replica_opener.h"
#include "actors/replica/transport.h"
#include "actors/replica/turn_queue.h"
#include "actors/runtime/node_context.h"
#include "actors/upkeep/led_partition.h"
#include "actors/upkeep/standstill_watch.h"
#include "os/mutex.h"

namespace stator::actors {

class ReplicaManager {
 public:
  // All outlive the replicas.
  struct Parts {
    ClusterView& view;
    const NodeStorage& storage;
    NodeContext& context;
    std::shared_ptr<TurnQueue> workers;
    Router& router;
    Throttle& throttle;
    Transport& transport;
    LeaderReports& reports;
    NodeHealth& health;
    monitoring::Metrics& metrics;
    std::vector<JobActor*> job_actors;  // they get StateChanged
    LaneServices& lanes;
    const StandstillWatch& standstill;
  };
  ReplicaManager(const NodeOptions& options, Parts parts);

  // Starts group 0's replica, once. `members`: as for open_metadata(). Blocks on the disk.
  model::Result<void, std::string> start_metadata(model::ReplicaId self, const raft::Membership& members, bool campaign);
  // Raft's clock, for the replicas that are not resting.
  void tick_raft();
  // For the metadata actor.
  std::vector<Job> jobs();
  // The node stops.
  void close_all();

 private:
  class MetadataOwner;
  class PartitionOwner;

  // Null: the current state again. It only compares and hands out work, and returns with the routes published.
  void reconcile(ClusterView::StatePtr state);
  void publish_routes() REQUIRES(reconcile_mutex_);
  void open_in_background(const std::shared_ptr<const HeldReplicas::Opening>& all, size_t at);
  void start_partition(const cluster::Partition& partition, storage::Result<OpenedReplica> opened, const model::Table& table);
  std::shared_ptr<PartitionPort> make_port(const storage::PartitionState& state, const cluster::Partition& partition,
                                           const std::shared_ptr<ReplicaMailbox>& mailbox, bool damaged) const;
  void keep_closed(const cluster::Partition& partition, const model::Table& table, const storage::Error& damage);
  void partition_closed(const storage::PartitionState& state);
  void delete_orphaned_halves(model::PartitionId parent);
  void delete_leftovers(const cluster::ClusterState& state);
  void delete_replica(storage::ReplicaAddress address, std::optional<storage::PartitionState> state);
  ReplicaServices replica_services() const;
  UpkeepServices upkeep_services() const;

  void configure_metadata(const cluster::Replica& replica) const;
  void record_bootstrap() const;
  void notify_job_actors() const;

  void check_local_splits();
  void record_local_split(const PartitionPort& port) const;

  void confirm_state(const JobStep& step);
  void confirm_leaderships(const JobStep& step);

  const Parts parts_;
  ClusterView& view_;
  const NodeOptions options_;
  const UpkeepServices upkeep_services_ = upkeep_services();
  AwakeReplicas awake_;
  os::Mutex reconcile_mutex_;             // replicas receive states, and routes are published, in group 0's order
  std::atomic<bool> open_failed_{false};  // the readers were too busy for some replica, or the disk too full
  bool leftovers_deleted_ GUARDED_BY(reconcile_mutex_) = false;  // in a cluster of one
};

// Tells replicas how far their items are on disk: the applier's callback.
void announce_synced_items(const ClusterView& view, NodeHealth& health,
                           const storage::Result<std::vector<storage::SyncedIndex>>& synced);

}  // namespace stator::actors
