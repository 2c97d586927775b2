// `stator master-key`: shows what each master key is needed for, and reseals secrets so that an old key can be retired.
#pragma once

#include "cli/options/access_options.h"

namespace stator::cli {

// Returns the exit code.
int run_master_key(const AccessCommand& command);

}  // namespace stator::cli
