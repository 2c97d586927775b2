// The server's log: one line on stderr for each message, whatever text of users the message contains.
#pragma once

#include <string>

namespace stator::server {

// Installs spdlog's default logger, and the queue of monitoring/standard_error.h. `level`: a value of --log-level. Call it after
// block_stop_signals().
void start_logging(const std::string& level);

}  // namespace stator::server
