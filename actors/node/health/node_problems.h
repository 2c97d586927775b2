// Finds the problems (monitoring/problems.h) that a node can see: its own, and those of the cluster. Any thread.
#pragma once

#include <optional>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"
#include "actors/runtime/job_board.h"
#include "monitoring/problems.h"
#include "os/stalls.h"

namespace stator::actors {

// What the health check knows beyond the node's verdict.
struct Symptoms {
  os::Stalls stalls;
  std::optional<model::Stage> stage;  // as in cluster::Judgement
};

// Adds to `problems`, which has those of triggers and regions. A symptom is left out where its cause is listed.
void add_node_problems(const ClusterView& view, const NodeStorage& storage, const JobBoard& board, const Symptoms& symptoms,
                       monitoring::Problems& problems);

}  // namespace stator::actors
