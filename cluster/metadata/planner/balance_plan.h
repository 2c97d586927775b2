// Finds moves that lower the score (docs/internals/planner.md). Each function adds its steps to `rules`. Pure.
#pragma once

#include "cluster/metadata/planner/plan_rules.h"

namespace stator::cluster {

// Moves replicas for their zones, for the fill of disks, and to even out numbers and bytes.
void balance_replicas(PlanRules& rules);

// Moves the leadership that frees the most memory. If only nodes without a replica can help, one of them receives a replica
// first.
void relieve_vector_memory(PlanRules& rules);

}  // namespace stator::cluster
