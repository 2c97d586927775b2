// `stator repair`: makes the damaged data folder of a stopped single process usable again (docs/operate/disks.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/recovery/recovery_prompt.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

struct RepairCommand {
  std::string data_dir;
  RecoveryFlags flags;
};

// `arguments` are those after "repair".
model::Result<RepairCommand, Message> read_repair_command(const std::vector<std::string>& arguments, std::string_view program);

// Returns the exit code.
int run_repair(RepairCommand command);

}  // namespace stator::cli
