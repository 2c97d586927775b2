// `stator init PATH`: applies a project to a running server as --init does, or only shows what the project defines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

struct InitCommand {
  InitConfig config;
  bool json = false;
  bool dry_run = false;
  ServiceOptions service;
};

model::Result<InitCommand, Message> read_init_command(const std::vector<std::string>& arguments, std::string_view program);

// Returns the exit code.
int run_init(const InitCommand& command, const Environment& environment);

}  // namespace stator::cli
