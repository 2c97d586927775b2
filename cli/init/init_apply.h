// Carries out a project's plan as a client of a running server, with the caller's permissions.
#pragma once

#include "cli/init/init_command.h"
#include "server/init/table_loader.h"

namespace stator::cli {

// `remarks` are those of the plan and its data files. Returns the exit code.
int apply_project(const InitCommand& command, const InitPlan& plan, const DataFileRemarks& remarks,
                  const Environment& environment);

}  // namespace stator::cli
