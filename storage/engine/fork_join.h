// ForkJoin: runs a few tasks side by side and waits for all of them. Threads are started when they are first needed.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <thread>
#include <vector>

#include "os/mutex.h"

namespace stator::storage {

// One caller at a time.
class ForkJoin {
 public:
  // `name`: of its threads.
  explicit ForkJoin(const char* name) : name_(name) {}
  ~ForkJoin();
  ForkJoin(const ForkJoin&) = delete;
  ForkJoin& operator=(const ForkJoin&) = delete;

  // Calls task(0) to task(count - 1) on at most `width` threads, the caller's among them. With a width of 1 they run in order.
  void run(size_t count, size_t width, const std::function<void(size_t)>& task);

 private:
  void serve();
  void take_tasks() REQUIRES(mutex_);

  const char* const name_;
  os::Mutex mutex_;
  std::condition_variable wanted_;
  std::condition_variable finished_;
  const std::function<void(size_t)>* task_ GUARDED_BY(mutex_) = nullptr;
  size_t count_ GUARDED_BY(mutex_) = 0;
  size_t started_ GUARDED_BY(mutex_) = 0;
  size_t done_ GUARDED_BY(mutex_) = 0;
  size_t helpers_wanted_ GUARDED_BY(mutex_) = 0;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;  // the caller's
};

}  // namespace stator::storage
