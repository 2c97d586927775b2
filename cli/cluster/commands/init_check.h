// The launcher reads the files of --init itself, because what its nodes say about them goes only to their logs.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "cli/cluster/local/cluster_folder.h"
#include "cli/cluster/local/cluster_state.h"
#include "model/result.h"

namespace stator::cli {

// Prints the warnings about the files. A mistake in them is an error if `required`, and otherwise one more warning.
model::Result<void, std::string> check_init_files(const ClusterState& state, bool required);

using NodeLogSizes = std::map<std::string, uint64_t>;  // by path
NodeLogSizes node_log_sizes(const ClusterFolder& folder, const std::set<unsigned>& nodes);

// Prints the warnings about tables that --init has logged since then, because only a node can compare them with the files.
void print_init_table_warnings(const NodeLogSizes& before);

}  // namespace stator::cli
