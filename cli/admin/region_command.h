// `stator region show`, `add`, `list`, `remove` and `verify`.
#pragma once

#include "cli/admin/region_options.h"

namespace stator::cli {

// Returns the exit code.
int run_region(const RegionCommand& command);

}  // namespace stator::cli
