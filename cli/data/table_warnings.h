// Finds flags of `stator table` that are valid but probably not meant. Scripts may rely on them, so they are carried out.
#pragma once

#include <string>
#include <vector>

#include "cli/data/table_command.h"
#include "client/cluster_api.h"
#include "server/init/table_steps.h"

namespace stator::cli {

// Each warning has its remedy. Pure.
std::vector<std::string> table_flag_warnings(const TableCommand& command);

// Compares the keys of new indexes with the table's first items. Returns an empty text if their types agree. Blocks.
std::string index_type_warning(const TableCommand& command, const TableState& state, ClusterApi& api);

}  // namespace stator::cli
