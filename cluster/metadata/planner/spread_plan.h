// Spreads the work of busy nodes to nodes that have spare capacity (docs/internals/load.md): by passing on leaderships, by moving
// replicas, and by splitting partitions that are too busy to be moved whole. Each move leaves its target with clearly less work
// than its source had, so under a steady load the plan comes to rest. Pure.
#pragma once

#include "cluster/metadata/planner/plan_rules.h"

namespace stator::cluster {

// Adds steps to `rules` that involve each node and each partition in one change at most.
void spread_load(PlanRules& rules);

}  // namespace stator::cluster
