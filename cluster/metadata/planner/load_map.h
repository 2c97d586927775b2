// LoadMap: the nodes' load reports, laid over the desired placement (docs/internals/load.md). A partition's work is the sum of
// what its replicas report, and counts for the nodes that are to hold it. So a move counts from the moment it is planned, and is
// not planned a second time while the reports lag behind. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "cluster/metadata/cluster_state.h"
#include "cluster/wire/load_report.h"

namespace stator::cluster {

struct PartitionWork {
  const Partition* partition = nullptr;
  double writes = 0;
  double of_replica = 0;  // for each replica
  double of_leader = 0;   // for the leader, in addition
  uint64_t sustained_items = 0;
  bool at_partition_limit = false;
  bool provisional = false;              // it is splitting, or a replica is still measuring it
  const ReplicaLoad* busiest = nullptr;  // its cuts are the partition's
  bool cuts_allowed = true;              // each divides the partition, and no collection that has to stay whole

  bool can_split() const { return !provisional && cuts_allowed && !busiest->cuts.empty(); }
};

struct NodeWork {
  double cores = 0;
  double utilization = 0;  // of its cores, as measured
  double waiting = 0;      // this and the next are as in LoadReport
  bool has_waited = false;
  double work = 0;
  double cores_per_work = 0;
  bool provisional = false;  // the work of one of its main partitions is not known
  std::vector<const PartitionWork*> partitions;

  double work_per_core(double more = 0) const { return (work + more) / cores; }
  // How close it is to the limit of its cores, a pool or its disk, from 0 to 1.
  double saturation() const { return std::max(utilization, waiting); }
  // Only the part of the saturation that requests can account for makes it busy.
  bool is_busy() const;
  // Whether moving so much work away could make a difference.
  bool is_significant(double some) const { return some > work / 200; }
};

class LoadMap {
 public:
  // Both arguments outlive the map.
  LoadMap(const ClusterState& state, const LoadReports& reports);
  LoadMap(const LoadMap&) = delete;
  LoadMap& operator=(const LoadMap&) = delete;

  // Those that have any work.
  const std::map<model::PartitionId, PartitionWork>& partitions() const { return partitions_; }
  // Those whose CPU capacity is known.
  const std::map<model::NodeId, NodeWork>& nodes() const { return nodes_; }
  const NodeWork* find(model::NodeId node) const;

  // Whether a replica, or a leadership, may move merely to even out counts or bytes. Not if that would interfere with spreading
  // the load (spread_plan.h), because the two would then move it back and forth.
  bool may_even_replica(const Partition& partition, model::NodeId from, model::NodeId to) const;
  bool may_even_leader(const Partition& partition, model::NodeId from, model::NodeId to) const;

 private:
  bool may_even(double work, model::NodeId from, model::NodeId to) const;

  std::map<model::PartitionId, PartitionWork> partitions_;
  std::map<model::NodeId, NodeWork> nodes_;
};

// The node of the replica that is to lead the partition.
model::NodeId preferred_leader_node(const Partition& partition);

}  // namespace stator::cluster
