// `stator bug-report`: collects the state of all nodes into one archive, without secrets and without items.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/options/admin_flags.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

struct BugReportCommand {
  std::string file;  // empty: a name with the time, in the current folder
  bool json = false;
  AdminFlags admin;
};

// `arguments` are those after the word `bug-report`.
model::Result<BugReportCommand, Message> read_bug_report_command(const std::vector<std::string>& arguments,
                                                                 std::string_view program);

// `build` is that of this program. Returns the exit code, which is 0 if the archive has anything of a node.
int write_bug_report(const BugReportCommand& command, std::string_view build);

}  // namespace stator::cli
