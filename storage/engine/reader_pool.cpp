// The reader pool's queue and threads (reader_pool.h).
#include "storage/engine/reader_pool.h"

#include "model/assert.h"
#include "storage/files/thread_name.h"

namespace stator::storage {

ReaderPool::ReaderPool(size_t threads, size_t jobs_max, StorageObserver& observer)
    : threads_max_(threads), observer_(observer), jobs_(threads, jobs_max) {
  STATOR_ASSERT(threads >= 1 && jobs_max >= 1, "a pool without threads or room serves nobody");
  for (size_t i = 0; i < threads; ++i) start_thread("reader");
}

ReaderPool::ReaderPool(size_t threads, size_t jobs_max, ShedCounts& shed)
    : threads_max_(threads), shed_(shed), observer_(no_observer()), jobs_(threads, jobs_max) {}

void ReaderPool::start_thread(const char* name) {
  threads_.emplace_back([this, name] {
    name_this_thread(name);
    run();
  });
}

ReaderPool::~ReaderPool() { stop(); }

bool ReaderPool::try_submit(std::function<void()> job, os::WorkTicket ticket) {
  const auto now = os::WorkClock::now();
  {
    std::lock_guard lock(mutex_);
    if (stopping_) return false;
    if (jobs_.push(job, std::move(ticket), now)) {
      if (threads_.size() < std::min(threads_max_, long_running_ + jobs_.size())) start_thread("search");
      changed_.notify_one();
      wake_reserve();
      return true;
    }
  }
  observer_.queue_full("readers");
  return false;
}

bool ReaderPool::try_here(const std::function<void()>& job, size_t reads) {
  const auto begin = ReadBudget::Clock::now();
  if (!budget_.allows(begin)) return false;
  job();
  budget_.record(reads, begin, ReadBudget::Clock::now());
  return true;
}

void ReaderPool::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  reserve_needed_.notify_all();
  for (std::thread& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
  if (reserve_.joinable()) reserve_.join();
}

size_t ReaderPool::waiting() const {
  std::lock_guard lock(mutex_);
  return jobs_.size();
}

FairQueue::Duration ReaderPool::backlog(const os::WorkTicket& ticket) const {
  std::lock_guard lock(mutex_);
  return jobs_.backlog(ticket);
}

void ReaderPool::run_first(model::WorkClass work, std::unique_lock<std::mutex>& lock) {
  const auto begin = os::WorkClock::now();
  FairQueue::Job job = jobs_.pop(work, begin);
  lock.unlock();
  job.run();
  job.run = nullptr;  // what it holds goes without the lock
  const auto taken = os::WorkClock::now() - begin;
  lock.lock();
  jobs_.finished(job, taken);
}

void ReaderPool::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || jobs_.size() != 0; });
    if (jobs_.size() == 0) return;
    const model::WorkClass work = jobs_.next_class();
    if (work == model::WorkClass::kItem) {
      run_first(work, lock);
      continue;
    }
    ++long_running_;
    wake_reserve();
    run_first(work, lock);
    --long_running_;
  }
}

void ReaderPool::wake_reserve() {
  if (stopping_ || !needs_reserve()) return;
  if (reserve_.joinable()) return reserve_needed_.notify_one();
  reserve_ = std::thread([this] {
    name_this_thread("reader");
    run_reserve();
  });
}

void ReaderPool::run_reserve() {
  std::unique_lock lock(mutex_);
  while (true) {
    reserve_needed_.wait(lock, [this] { return stopping_ || needs_reserve(); });
    if (stopping_) return;  // the other threads run what is left
    run_first(model::WorkClass::kItem, lock);
  }
}

}  // namespace stator::storage
