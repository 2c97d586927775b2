// Lets a thread that waits for something else notice SIGINT, SIGTERM and SIGHUP.
#pragma once

#include <signal.h>

#include <chrono>
#include <functional>

namespace stator::server {

// Blocks the three signals for this thread and for those that it starts later.
void block_stop_signals();
// Waits for up to `timeout`, and returns whether one of them came. Requires that they are blocked.
bool stop_signal_came(std::chrono::milliseconds timeout);

// A server stops only on SIGINT and SIGTERM, and reloads on SIGHUP. The waits require block_stop_signals().
sigset_t server_stop_signals();
bool server_stop_signal_came(std::chrono::milliseconds timeout);
// Calls `reload` for each SIGHUP, and returns the first other signal. Returns SIGHUP if the log's terminal was closed.
int wait_for_server_stop(const std::function<void()>& reload);

// Blocks the signals, and starts a thread that sends this process SIGTERM when its parent ends or closes its standard input.
void stop_when_parent_ends();

}  // namespace stator::server
