// Finds the admin token of a server that runs on this machine, so that commands need no flag for it.
#pragma once

#include <string>
#include <vector>

#include "cli/cluster/remote/admin_ports.h"

namespace stator::cli {

// Returns the token of the first of `ports` whose server has one in a file that this account can read, or else nothing. The user
// has not offered that token to any other address, so other ports no longer count as named. `data_dir` is that of a flag, or
// empty.
std::string find_local_token(std::vector<AdminPort>& ports, const std::string& data_dir);

}  // namespace stator::cli
