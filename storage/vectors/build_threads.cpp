// A task takes about 0.1 ms, so one lock is enough to hand them out.
#include "storage/vectors/build_threads.h"

#include <algorithm>
#include <utility>

#include "storage/files/thread_name.h"

namespace stator::storage {

BuildThreads::~BuildThreads() {
  os::MutexLock lock(mutex_);
  stopping_ = true;
  started_.notify_all();
  std::vector<std::thread> threads = std::exchange(threads_, {});
  lock.unlock();
  for (std::thread& thread : threads) thread.join();
}

void BuildThreads::run(size_t count, const std::function<void(size_t)>& task) {
  constexpr size_t kTasksPerThreadMin = 4;  // fewer do not pay for waking it
  constexpr std::chrono::microseconds kUsualTaskTime{100};
  const size_t useful = std::min(size_, count / kTasksPerThreadMin);
  os::MutexLock lock(mutex_);
  pacer_.spend(count * os::units_of_time(kUsualTaskTime));
  if (task_ != nullptr || useful < 2) {
    lock.unlock();
    for (size_t i = 0; i < count; ++i) task(i);
    return;
  }
  task_ = &task;
  unstarted_ = unfinished_ = count;
  while (threads_.size() + 1 < useful) threads_.emplace_back([this] { serve(); });
  for (size_t i = 1; i < useful; ++i) started_.notify_one();
  take_tasks();
  while (unfinished_ != 0) finished_.wait(lock);
  task_ = nullptr;
}

std::chrono::milliseconds BuildThreads::pause() {
  const os::MutexLock lock(mutex_);
  return pacer_.pause();
}

void BuildThreads::serve() {
  name_this_thread("vectors");
  os::MutexLock lock(mutex_);
  for (take_tasks(); !stopping_; take_tasks()) started_.wait(lock);
}

void BuildThreads::take_tasks() {
  while (unstarted_ != 0) {
    const size_t number = --unstarted_;
    const auto* task = task_;
    {
      const os::MutexUnlock unlocked(mutex_);
      (*task)(number);
    }
    if (--unfinished_ == 0) finished_.notify_one();
  }
}

}  // namespace stator::storage
