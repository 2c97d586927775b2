// Carries out a project's plan as a client of a running server, with the caller's permissions.
#pragma once

#include <map>
#include <string>

#include "cli/init/init_command.h"
#include "server/init/table_loader.h"

namespace stator::cli {

// `remarks` are those of the data files, by table. Returns the exit code.
int apply_project(const InitCommand& command, const InitPlan& plan, const std::map<std::string, DataFileRemarks>& remarks,
                  const Environment& environment);

// Prints on stderr what apply_project() would change, if a server is named or runs in this folder.
void compare_project(const InitCommand& command, const InitPlan& plan, const Environment& environment);

}  // namespace stator::cli
