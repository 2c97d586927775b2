// A table's policy is stored under the table's name, so it must end in the log entry that ends the table, whichever operation
// wrote that entry. Otherwise it would apply to the next table of that name. Pure.
#pragma once

#include <vector>

#include "cluster/metadata/cluster_state.h"

namespace stator::cluster {

// Appends the deletions to `changes`, which have yet to be applied to `state`. An entry that creates or deletes a table also
// deletes the policies that earlier releases have left without one.
void delete_ended_policies(const ClusterState& state, std::vector<MetadataChange>& changes);

}  // namespace stator::cluster
