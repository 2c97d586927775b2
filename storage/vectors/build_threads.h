// Threads that help to build graphs, so that one partition can use all cores. They start on demand. Thread-safe.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <thread>
#include <vector>

#include "os/background_budget.h"
#include "os/mutex.h"

namespace stator::storage {

class BuildThreads {
 public:
  // `threads` includes the caller's.
  explicit BuildThreads(size_t threads, os::BackgroundBudget* budget = nullptr)
      : size_(threads), pacer_(budget, os::BackgroundClass::kVectors) {}
  ~BuildThreads();

  // Calls `task` with each number below `count`, and waits for all. While the threads serve another caller, this one works alone.
  void run(size_t count, const std::function<void(size_t)>& task);
  // As os::Pacer::pause(). run() does not wait for the budget itself, because its callers lock searches out.
  std::chrono::milliseconds pause();
  size_t size() const { return size_; }

 private:
  void serve();
  void take_tasks() REQUIRES(mutex_);

  const size_t size_;
  os::Mutex mutex_;
  os::Pacer pacer_ GUARDED_BY(mutex_);
  std::condition_variable started_;
  std::condition_variable finished_;
  const std::function<void(size_t)>* task_ GUARDED_BY(mutex_) = nullptr;
  size_t unstarted_ GUARDED_BY(mutex_) = 0;
  size_t unfinished_ GUARDED_BY(mutex_) = 0;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
