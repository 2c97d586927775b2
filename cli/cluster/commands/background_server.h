// `stator serve --detach` and `stator stop`: a server in the background.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/cluster/local/launcher.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

// Starts this program with `arguments`, which `config` was read from, and waits until it serves or ends. Returns the exit code.
int serve_detached(const ServeConfig& config, const std::vector<std::string>& arguments);

struct StopCommand {
  std::string data_dir;  // empty: the server that was started in this folder or above it
  std::string endpoint;  // chooses among several of those
  bool json = false;
};

model::Result<StopCommand, Message> read_stop_command(const std::vector<std::string>& arguments, std::string_view program);

// Waits until the server or the launcher's cluster has ended. Returns the exit code.
int run_stop(const StopCommand& command, const Launcher& launcher);

}  // namespace stator::cli
