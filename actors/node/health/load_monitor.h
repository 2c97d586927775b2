// LoadMonitor: measures this node's CPU time, its waits and the work of its replicas every second, and publishes them as the
// node's LoadReport (docs/internals/load.md). Its job runs on the metadata actor.
#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_options.h"
#include "actors/node/node_storage.h"
#include "actors/runtime/job.h"
#include "cluster/load/load_watch.h"
#include "cluster/load/wait_watch.h"
#include "monitoring/problems.h"
#include "os/published.h"

namespace stator::actors {

class LoadMonitor {
 public:
  // `view` and `storage` outlive this. Without `read_cpu` the node never counts as busy, nor as having spare capacity.
  LoadMonitor(ClusterView& view, const NodeStorage& storage, std::function<CpuReading()> read_cpu)
      : view_(view), storage_(storage), read_cpu_(std::move(read_cpu)) {}

  std::vector<Job> jobs();
  // Names the partitions that are too busy, and that no split can help. Any thread.
  void add_problems(monitoring::Problems& problems) const;

 private:
  void measure(JobTime now);
  void measure_node(double seconds);
  // How close a replica is to a reason for splitting; 1 means that it has one. `node_work` is the work of all replicas.
  double pressure_on(const cluster::LoadWatch& watch, double node_work) const;

  ClusterView& view_;
  const NodeStorage& storage_;  // is open while the job runs
  const std::function<CpuReading()> read_cpu_;
  JobTime measured_at_;
  double cpu_seconds_ = 0;
  cluster::WaitWatch waits_;
  cluster::LoadReport cpu_;                                   // without replicas
  std::map<model::PartitionId, cluster::LoadWatch> watches_;  // of the replicas that have had requests lately
  os::Published<monitoring::Problems> hot_keys_;
};

}  // namespace stator::actors
