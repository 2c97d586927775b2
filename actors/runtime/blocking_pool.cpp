// The threads of a BlockingPool.
#include "actors/runtime/blocking_pool.h"

#include <utility>

#include "storage/files/thread_name.h"

namespace stator::actors {

bool BlockingPool::try_run(std::function<void()> work) {
  const os::MutexLock lock(mutex_);
  if (stopped_ || busy_ >= busy_max_) return false;
  if (busy_ == threads_.size() && busy_ < threads_max_) threads_.emplace_back([this] { serve(); });
  ++busy_;
  accepted_.push_back(std::move(work));
  changed_.notify_one();
  return true;
}

bool BlockingPool::has_room() const {
  const os::MutexLock lock(mutex_);
  return !stopped_ && busy_ < busy_max_;
}

void BlockingPool::set_limit(size_t busy_max) {
  const os::MutexLock lock(mutex_);
  busy_max_ = busy_max;
}

void BlockingPool::stop() {
  std::vector<std::thread> threads;
  {
    const os::MutexLock lock(mutex_);
    stopped_ = true;
    threads.swap(threads_);
    changed_.notify_all();
  }
  for (std::thread& thread : threads) thread.join();
}

void BlockingPool::serve() {
  storage::name_this_thread(name_.c_str());
  os::MutexLock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return stopped_ || !accepted_.empty(); });
    if (accepted_.empty()) return;
    std::function<void()> work = std::move(accepted_.front());
    accepted_.pop_front();
    lock.unlock();
    work();
    work = nullptr;  // its captures may take locks of their own
    lock.lock();
    --busy_;
  }
}

}  // namespace stator::actors
