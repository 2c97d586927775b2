// Applies the search of server_search.h to the verbs of `stator cluster`, which work on a launcher's folder.
#pragma once

#include "cli/cluster/local/cluster_options.h"

namespace stator::cli {

// Returns the command with the folder of the cluster that was started here or above, unless a flag names one. Verbs that
// create, replace or delete a data folder keep ./stator-data.
ClusterCommand with_nearby_cluster(ClusterCommand command);

}  // namespace stator::cli
