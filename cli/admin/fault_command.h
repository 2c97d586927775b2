// `stator fault`: adds, lists and clears injected faults on all nodes that it finds. Each node keeps its own.
#pragma once

#include "cli/admin/fault_options.h"

namespace stator::cli {

int run_fault(const FaultCommand& command);

}  // namespace stator::cli
