// JobSampler measures the rates of a node's jobs. It also lists index builds among them, which no scheduler runs, and
// reports what they wait for.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"
#include "actors/runtime/job_board.h"
#include "actors/runtime/node_context.h"

namespace stator::actors {

// For the ticker's thread.
class JobSampler {
 public:
  void tick(JobTime now, const ClusterView& view, const NodeStorage& storage, NodeContext& node, JobBoard& board);

 private:
  // The builds of one table, in the partitions that this node leads.
  struct Build {
    std::vector<model::PartitionId> partitions;
    uint64_t done = 0;
    uint64_t total = 0;
  };
  static Build measure_build(const ClusterView& view, const cluster::ClusterState& state, const model::Table& table);
  void list_builds(const ClusterView& view, const cluster::ClusterState& state, const os::WorkWaits& waits, NodeContext& node,
                   JobBoard& board);

  JobTime next_sample_;
  std::map<std::string, Build> builds_;  // by the job's name
};

}  // namespace stator::actors
