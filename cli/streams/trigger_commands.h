// `stator trigger`: makes, deletes and shows triggers (docs/develop/streams.md).
#pragma once

#include "cli/streams/trigger_options.h"

namespace stator::cli {

// Returns the exit code.
int run(const TriggerCommand& command);

}  // namespace stator::cli
