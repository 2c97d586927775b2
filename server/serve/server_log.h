// The server's log: one line on stderr for each message, whatever text of users the message contains.
#pragma once

#include <spdlog/common.h>

#include <string>

namespace stator::server {

// Installs spdlog's default logger. `level`: a value of --log-level.
void start_logging(const std::string& level);
// Bypasses the logger's lock, which a stuck thread may hold. Waits at most half a second for stderr.
void log_without_waiting(spdlog::level::level_enum level, const std::string& message);

}  // namespace stator::server
