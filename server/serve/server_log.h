// The server's log: one line on stderr for each message, whatever text of users the message contains.
#pragma once

#include <string>
#include <string_view>

namespace stator::server {

// Installs spdlog's default logger, and the queue of monitoring/standard_error.h. `level`: a value of --log-level. Call it after
// block_stop_signals().
void start_logging(const std::string& level);

// The latest lines of that logger, up to 256 KiB. A server cannot read back its stderr, so it keeps them in memory. Any thread.
std::string recent_log_lines();

// Tells the readers of a log which program wrote the lines that follow. `build` is what --version prints.
void log_build(std::string_view build);

}  // namespace stator::server
