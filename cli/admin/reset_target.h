// Finds the one server or cluster that `stator reset` may wipe.
#pragma once

#include <string>

#include "cli/cluster/remote/admin_ports.h"
#include "cli/options/admin_flags.h"
#include "model/result.h"

namespace stator::cli {

// Never guesses. Fails unless all addresses that the flags name, or else the variables and the current folder, belong to one
// server or cluster. The first port of the result is that of a running process, and none is that of a process which has ended.
model::Result<AdminPorts, std::string> find_reset_target(const AdminFlags& flags);

}  // namespace stator::cli
