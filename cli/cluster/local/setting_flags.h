// The settings of `stator serve` as options of the launcher's verbs that make a cluster.
#pragma once

#include "cli/cluster/local/verb_options.h"

namespace stator::cli {

// Client, admin and link ports of the last node have to fit below 65,536 (cli/cluster/local/cluster_ports.h).
inline constexpr unsigned kFirstPortMax = 65'535 - (kClusterNodesMax - 1) * 1'000 - 300;

// Declares --config, --reset if `can_reset`, and a flag for each setting. The file's ports and folder are used unless flags give
// them. Requires the option --data-dir.
void add_setting_flags(VerbOptions& options, ClusterCommand& command, bool can_reset);

}  // namespace stator::cli
