// `stator stream groups`, and how consumer groups are shown (consumers/group_health.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/client/server.h"
#include "cli/options/stream_options.h"
#include "consumers/group_health.h"

namespace stator::cli {

// Returns the exit code.
int run_groups(const StreamCommand& command, const Server& server);

// Why the caller cannot have a snapshot of the table, if a small Scan and a look at its stream show a reason.
std::optional<std::string> snapshot_refusal(client::ClusterApi& client, const std::string& table);

std::string groups_text(const std::vector<consumers::GroupHealth>& groups);
std::string groups_json(const std::vector<consumers::GroupHealth>& groups);

}  // namespace stator::cli
