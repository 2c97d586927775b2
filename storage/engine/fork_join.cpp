// The threads of a ForkJoin (fork_join.h).
#include "storage/engine/fork_join.h"

#include <algorithm>

#include "storage/files/thread_name.h"

namespace stator::storage {

ForkJoin::~ForkJoin() {
  {
    const os::MutexLock lock(mutex_);
    stopping_ = true;
  }
  wanted_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ForkJoin::run(size_t count, size_t width, const std::function<void(size_t)>& task) {
  const size_t helpers = std::max<size_t>(std::min(count, width), 1) - 1;
  while (threads_.size() < helpers) threads_.emplace_back([this] { serve(); });
  os::MutexLock lock(mutex_);
  task_ = &task;
  count_ = count;
  started_ = done_ = 0;
  helpers_wanted_ = helpers;
  for (size_t i = 0; i < helpers; ++i) wanted_.notify_one();
  take_tasks();
  helpers_wanted_ = 0;
  finished_.wait(lock, [this]() REQUIRES(mutex_) { return done_ == count_; });
}

void ForkJoin::take_tasks() {
  while (started_ < count_) {
    const size_t number = started_++;
    const auto& task = *task_;
    {
      const os::MutexUnlock unlock(mutex_);
      task(number);
    }
    ++done_;
  }
}

void ForkJoin::serve() {
  name_this_thread(name_);
  os::MutexLock lock(mutex_);
  while (true) {
    wanted_.wait(lock, [this]() REQUIRES(mutex_) { return stopping_ || helpers_wanted_ > 0; });
    if (stopping_) return;
    --helpers_wanted_;
    take_tasks();
    if (done_ == count_) finished_.notify_one();
  }
}

}  // namespace stator::storage
