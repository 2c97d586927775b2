// Runs a recovery or a repair for a person at a terminal, or for a script that has answered in advance.
#pragma once

#include <string>
#include <vector>

#include "cli/server_names.h"
#include "server/recovery/recover_folders.h"

namespace stator::cli {

struct RecoveryFlags {
  std::string master_key;    // its source; empty: the folder's own
  std::string disable_keys;  // empty: the operator is asked if there is doubt
  bool yes = false;
};

// Returns a line of standard input; empty at its end.
std::string ask_operator(const char* question);

// Declining is an error.
model::Result<RecoveryOutcome, std::string> run_recovery(RecoveryKind kind, std::vector<std::string> folders,
                                                         const RecoveryFlags& flags);

}  // namespace stator::cli
