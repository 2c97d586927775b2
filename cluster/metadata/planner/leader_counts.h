// Evens out how many partitions each node leads (rebalance.h). Pure.
#pragma once

#include "cluster/metadata/planner/plan_rules.h"

namespace stator::cluster {

// The node that leads the most passes one leadership to the node that leads the fewest, through a chain of others if the two
// share no partition. The next fullest nodes follow. The steps are added to `rules`.
void even_leader_counts(PlanRules& rules);

}  // namespace stator::cluster
