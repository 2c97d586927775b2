// Planner: finds the next changes to nodes, replicas, leaders and partitions (docs/internals/planner.md). Group 0's leader asks it
// several times a second, and submits its commands to the group's log. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/log/metadata_command.h"
#include "cluster/metadata/planner/step_history.h"
#include "cluster/metadata/sight.h"

namespace stator::cluster {

struct Plan {
  std::vector<MetadataCommand> commands;  // in the order in which they are to be submitted
  std::vector<std::string> reasons;       // for the log: one sentence for each move, split and new leader
  std::string status;                     // what is in progress, and what waits; empty if there is nothing to do
};

class Planner {
 public:
  // `now_ms` is from a steady clock.
  Plan plan(const ClusterState& state, const Sight& sight, int64_t now_ms);

 private:
  StepHistory history_;
};

}  // namespace stator::cluster
