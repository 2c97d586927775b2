// Puts a LogQueue behind stdio's `stderr`, so that a blocked log holds up no thread of a server. That covers all that writes to
// the stream: the logger, the audit log, failed assertions, and the messages of libraries.
#pragma once

#include <cstdint>

#include "monitoring/log_queue.h"

namespace stator::monitoring {

// Call it once, before other threads print, and after blocking the signals that the queue's thread must not take. `stdout` shares
// the queue if it is the same file. exit(), abort() and a crash then flush the queue.
void queue_standard_error(LogQueue::DropNotice notice, LogQueueOptions options = {});

// Call it before _Exit() and exec(). It waits only as long as LogQueue::flush().
void flush_standard_error();

uint64_t dropped_log_lines();

}  // namespace stator::monitoring
