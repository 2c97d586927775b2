// The Prometheus that `stator cluster start --prometheus` runs beside the nodes. It reads DIR/prometheus.yml, and keeps its data,
// its log and the record of its process in DIR/prometheus/.
#pragma once

#include <string>

#include "cli/cluster/local/cluster_folder.h"
#include "model/result.h"

namespace stator::cli {

// The path of the program. The error says how to install it.
model::Result<std::string, std::string> find_prometheus();

// Returns once it is ready. If it runs already, it reads its configuration again.
model::Result<void, std::string> start_prometheus(ClusterFolder& folder);

// For the banner: where it runs, or the command that starts one by hand.
std::string prometheus_line(const ClusterFolder& folder);

// Makes it read its configuration again. Does nothing if none runs for this folder.
void reload_prometheus(const ClusterFolder& folder);

// Returns when it has ended. Does nothing if none runs for this folder.
void stop_prometheus(const ClusterFolder& folder);

}  // namespace stator::cli
