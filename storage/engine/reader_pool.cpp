// The reader pool's queue and threads (reader_pool.h).
#include "storage/engine/reader_pool.h"

#include "model/assert.h"
#include "storage/files/thread_name.h"

namespace stator::storage {

ReaderPool::ReaderPool(size_t threads, size_t jobs_max, StorageObserver& observer)
    : jobs_max_(jobs_max), observer_(observer) {
  STATOR_ASSERT(threads >= 1 && jobs_max >= 1, "a pool without threads or room serves nobody");
  for (size_t i = 0; i < threads; ++i) threads_.emplace_back([this] {
      name_this_thread("reader");
      run();
    });
}

ReaderPool::~ReaderPool() { stop(); }

bool ReaderPool::try_submit(std::function<void()> job, Length length) {
  {
    std::lock_guard lock(mutex_);
    if (stopping_) return false;
    if (jobs_.size() + short_jobs_.size() < jobs_max_) {
      (length == Length::kShort ? short_jobs_ : jobs_).push_back({std::move(job), submitted_++});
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
  return jobs_.size() + short_jobs_.size();
}

void ReaderPool::run_first(std::deque<Job>& jobs, std::unique_lock<std::mutex>& lock) {
  std::function<void()> job = std::move(jobs.front().run);
  jobs.pop_front();
  lock.unlock();
  job();
  job = nullptr;  // what it holds goes without the lock
  lock.lock();
}

void ReaderPool::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || !jobs_.empty() || !short_jobs_.empty(); });
    if (!short_jobs_.empty() && (jobs_.empty() || short_jobs_.front().number < jobs_.front().number)) {
      run_first(short_jobs_, lock);
      continue;
    }
    if (jobs_.empty()) return;
    ++unknown_running_;
    wake_reserve();
    run_first(jobs_, lock);
    --unknown_running_;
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
    run_first(short_jobs_, lock);
  }
}

}  // namespace stator::storage
