// Finds the one server or cluster that `stator reset` may wipe.
#pragma once

#include <string>

#include "cli/cluster/remote/admin_ports.h"
#include "cli/options/admin_flags.h"
#include "model/result.h"

namespace stator::cli {

// The tables to delete are those that SDKs and data commands see, so the variables come before the current folder. Fails unless
// all addresses that the flags, or else the variables, name belong to one server or cluster; their order never decides. The first
// port of the result is that of a running process, and none is that of a process which has ended.
model::Result<AdminPorts, std::string> find_reset_target(const AdminFlags& flags);

}  // namespace stator::cli
