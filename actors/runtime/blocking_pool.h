// BlockingPool: a bounded number of threads for work that blocks. Pools of jobs have no queue: a job that finds one full stays
// in its scheduler until there is room. Work that must not starve other work gets a pool of its own. Thread-safe.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "os/mutex.h"

namespace stator::actors {

class BlockingPool {
 public:
  // Threads start on demand. `name` is theirs, at most 15 characters. Up to `waiting_max` pieces of work wait for a thread.
  BlockingPool(std::string name, size_t threads_max, size_t waiting_max = 0)
      : name_(std::move(name)), threads_max_(threads_max), busy_max_(threads_max + waiting_max) {}
  ~BlockingPool() { stop(); }

  // Accepts `work`, which must not throw. False if the pool is full or stopped.
  [[nodiscard]] bool try_run(std::function<void()> work);
  bool has_room() const;
  // Changes how much work may be running or waiting. What was accepted before goes on.
  void set_limit(size_t busy_max);
  // Waits for the work that was accepted, and refuses more.
  void stop();

 private:
  void serve();

  const std::string name_;
  const size_t threads_max_;
  mutable os::Mutex mutex_;
  size_t busy_max_ GUARDED_BY(mutex_);
  std::condition_variable changed_;
  std::deque<std::function<void()>> accepted_ GUARDED_BY(mutex_);  // not yet picked up by a thread
  size_t busy_ GUARDED_BY(mutex_) = 0;                             // accepted or running
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
