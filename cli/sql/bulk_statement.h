// `stator sql --all`: applies an UPDATE or a DELETE to every item that matches its WHERE.
#pragma once

#include "cli/client/server.h"
#include "cli/sql/sql_options.h"

namespace stator::cli {

// Returns the exit code, which is 0 only if every item was dealt with. Call it on the main thread, before any other starts.
int run_bulk_statement(const SqlCommand& command, const Server& server);

}  // namespace stator::cli
