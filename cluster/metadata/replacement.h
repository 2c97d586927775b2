// Whether a new data folder may take the id of a node. That retires the node's old folder for good, so group 0's leader first
// checks that the node is gone, and that every partition can do without it. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/metadata/rebalance.h"

namespace stator::cluster {

// A node may only be restarting, so it must be silent for this long before a process at another address replaces it.
inline constexpr uint64_t kReplaceAfterSilenceMicros = 10'000'000;

// Returns why `claimant` has to wait, for the operator. It is empty if `claimant` may register, or replaces no folder. A node of
// `sight` is live if it is connected with the folder that `state` names.
std::string why_not_replaced(const ClusterState& state, const Sight& sight, const model::NodeIdentity& claimant);

}  // namespace stator::cluster
