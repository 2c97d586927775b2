// The rules for a server that other machines can reach without an access key. Pure, apart from the log.
#pragma once

#include <optional>
#include <string>

#include "model/result.h"
#include "monitoring/problems.h"
#include "server/settings/config.h"

namespace stator::server {

// Whether only this machine can reach the API port and the admin port.
bool serves_only_loopback(const ServeConfig& config);

// Fails if a new data folder would be open to the network although nobody has asked for that.
model::Result<void, std::string> check_new_folder_is_not_open(const ServeConfig& config);
// The same finding for a folder that exists. Its server has to start, so that an upgrade locks nobody out.
std::optional<monitoring::Problem> open_server_problem(const ServeConfig& config, const std::string& node);

// Logs that the API port is open, whether or not that was asked for.
void warn_if_open(const ServeConfig& config);

}  // namespace stator::server
