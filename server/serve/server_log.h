// The server's log: one line on stderr for each message, whatever text of users the message contains. Confidential text
// (model/outside_text.h) appears only with --dev.
#pragma once

#include <string>
#include <string_view>

namespace stator::server {

struct ServeConfig;

// Installs spdlog's default logger, and the queue of monitoring/standard_error.h. Call it after block_stop_signals().
void start_logging(const ServeConfig& config);

// Prints the error with which a server ends, at any log level. Returns the exit code.
int print_server_error(std::string_view error, const ServeConfig& config);

// The latest lines of that logger, up to 256 KiB, without marked text. A server cannot read back its stderr, so it keeps them in
// memory. Any thread.
std::string recent_log_lines();

// Tells the readers of a log which program wrote the lines that follow. `build` is what --version prints.
void log_build(std::string_view build);

}  // namespace stator::server
