// LeaderRoutes: who leads what, as far as this node knows, and the routes that follow from it. Thread-safe. HeldReplicas' lock
// may be taken under its own: who leads here is known of a replica that is held.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "actors/partition/held_replicas.h"
#include "actors/partition/partition_port.h"
#include "cluster/metadata/leaders.h"
#include "cluster/metadata/sight.h"
#include "os/mutex.h"

namespace stator::actors {

class LeaderRoutes {
 public:
  explicit LeaderRoutes(const HeldReplicas& replicas) : replicas_(replicas) {}

  // None where nobody is known to serve. The id of no partition is group 0's.
  model::NodeId find(model::PartitionId partition) const;
  std::optional<cluster::Leaders::Leader> details(model::PartitionId partition) const;
  // Of all partitions of `state`, and of group 0.
  void see(const cluster::ClusterState& state, cluster::Sight& sight) const;

  // The partitions that another node serves now, or none.
  std::vector<model::PartitionId> report(model::NodeId from, const cluster::Report& report);
  // The connection to `node` is lost: nothing that it served can be asked there.
  void lost(model::NodeId node);
  // These partitions are gone.
  void forget(const std::vector<model::PartitionId>& partitions);

  // All that is led by `self`, this node, for a complete report. Its figures are known here too from then on.
  std::vector<cluster::Report::Leadership> led_here(model::NodeId self);

  // Where group 0 is led: who belongs to it, committed.
  raft::Membership metadata_members() const;
  void set_metadata_members(const raft::Membership& members);

  // Routes for the current desired state; `alone`: in a cluster of one, where nobody is asked who leads. Null: it is not known
  // yet.
  RoutesPtr update(model::NodeId self, bool alone);
  void clear();

 private:
  void set_routes(const std::vector<model::PartitionId>& partitions) REQUIRES(mutex_);

  const HeldReplicas& replicas_;
  mutable os::Mutex mutex_;
  cluster::Leaders leaders_ GUARDED_BY(mutex_);
  Routes routes_ GUARDED_BY(mutex_);  // as published, or about to be
  raft::Membership metadata_members_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
