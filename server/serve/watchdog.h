// Watchdog: the thread that samples this process for its StallJudge (os/stall_judge.h), logs the verdict, and ends a process that
// is stuck or does not stop. It waits for no executor. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <thread>

#include "os/mutex.h"
#include "os/stall_judge.h"

namespace stator::server {

class Watchdog {
 public:
  // Is called with each sample. It must not block.
  using Listener = std::function<void(const os::Stalls&)>;

  // Construct it before the executors, and after block_stop_signals().
  Watchdog(bool has_peers, unsigned drain_seconds);

  // The previous listener is not called after this returns. `listener` may be null.
  void set_listener(Listener listener);
  // Starts the time that the process has to stop. The watchdog itself notices a signal that no thread takes.
  void begin_stop() { stopping_ = true; }
  bool stuck() const { return stuck_; }

 private:
  void run(const std::stop_token& stop);
  void check();

  const unsigned drain_seconds_;
  os::StallJudge judge_;  // belongs to the thread, as does logged_
  os::Stalls logged_;
  std::atomic<bool> stopping_{false};
  std::atomic<bool> stuck_{false};
  os::Mutex mutex_;
  Listener listener_ GUARDED_BY(mutex_);
  std::jthread thread_;
};

}  // namespace stator::server
