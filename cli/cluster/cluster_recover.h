// `stator cluster recover` and `grow`: a cluster made from folders that cannot serve as one, or not on several nodes.
#pragma once

#include <set>

#include "cli/cluster/cluster_options.h"
#include "cli/cluster/launcher.h"

namespace stator::cli {

int recover_cluster(const ClusterCommand& command, const Launcher& launcher);
int grow_cluster(const ClusterCommand& command, const Launcher& launcher);

// Before `nodes` start: refuses while a recovery is unfinished, and sets aside folders that came back from before one, so that
// their nodes join with empty ones.
model::Result<void, std::string> retire_returned_folders(const ClusterFolder& folder, const ClusterState& state,
                                                         const std::set<unsigned>& nodes);

}  // namespace stator::cli
