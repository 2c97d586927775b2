// `stator stream consume`: a member of a consumer group (docs/develop/streams.md).
#pragma once

#include <chrono>

#include "cli/client/server.h"
#include "cli/options/stream_options.h"

namespace stator::cli {

// Until SIGINT or SIGTERM; returns the exit code. The main thread, before any other.
// `latest` means the time `started`.
int consume_stream(const StreamCommand& command, const Server& server, std::chrono::system_clock::time_point started);

}  // namespace stator::cli
