// Whether a new data folder may take the id of a node. That retires the node's old folder for good, so group 0's leader first
// checks that the node is gone, and that every partition can do without it. Pure.
#pragma once

#include <string>

#include "cluster/metadata/sight.h"

namespace stator::cluster {

// Returns why `claimant` has to wait, for the operator. It is empty if `claimant` may register, or replaces no folder. A node of
// `sight` is live if it is connected with the folder that `state` names. A node may only be rebooting, so a process at another
// address has to wait until the node counts as dead, unless an operator has `approved` it.
std::string why_not_replaced(const ClusterState& state, const Sight& sight, const model::NodeIdentity& claimant,
                             bool approved = false);

}  // namespace stator::cluster
