// Background threads wait here for their turn (compaction_scheduler.h).
#include "storage/engine/compaction_scheduler.h"

#include <algorithm>
#include <utility>

namespace stator::storage {

void CompactionScheduler::start(std::function<bool(size_t)> is_over_size) {
  const os::MutexLock lock(mutex_);
  is_over_size_ = std::move(is_over_size);
  changed_.notify_all();
}

void CompactionScheduler::stop() {
  os::MutexLock lock(mutex_);
  stopped_ = true;
  changed_.notify_all();
  changed_.wait(lock, [this]() REQUIRES(mutex_) { return asking_ == 0; });
}

void CompactionScheduler::change_urgency(size_t database, int change) {
  const os::MutexLock lock(mutex_);
  databases_[database].urgency += change;
  changed_.notify_all();
}

void CompactionScheduler::change_demand(int change) {
  const os::MutexLock lock(mutex_);
  demand_ += change;
  changed_.notify_all();
}

bool CompactionScheduler::is_due(size_t database, Clock::time_point now) const {
  return databases_[database].over_size || demand_ > 0 || (!optional_running_ && now >= next_optional_);
}

bool CompactionScheduler::is_next(size_t database, Clock::time_point now) const {
  const auto first = std::ranges::find_if(waiting_, [&](size_t waiter) REQUIRES(mutex_) { return is_due(waiter, now); });
  return running_ < limits_.concurrent && first != waiting_.end() && *first == database;
}

void CompactionScheduler::run(size_t database, const std::function<uint64_t()>& work) {
  os::MutexLock lock(mutex_);
  Database& self = databases_[database];
  const auto is_urgent = [&]() REQUIRES(mutex_) { return stopped_ || self.urgency > 0; };
  changed_.wait(lock, [&]() REQUIRES(mutex_) { return is_urgent() || is_over_size_; });
  if (!is_urgent()) {
    // Without the lock, since LevelDB holds its own when urgency changes. Only this thread changes the sizes of its levels.
    ++asking_;
    const auto is_over_size = is_over_size_;
    lock.unlock();
    const bool over_size = is_over_size(database);
    lock.lock();
    --asking_;
    self.over_size = over_size;
    waiting_.push_back(database);
    for (auto now = Clock::now(); !is_urgent() && !is_next(database, now); now = Clock::now()) {
      if (now < next_optional_) {
        changed_.wait_until(lock, Clock::time_point(next_optional_));
      } else {
        changed_.wait(lock);
      }
    }
    std::erase(waiting_, database);
    changed_.notify_all();
  }

  const bool counted = !is_urgent();
  const bool optional = counted && !self.over_size && demand_ == 0;
  running_ += counted ? 1 : 0;
  optional_running_ = optional_running_ || optional;
  lock.unlock();
  const uint64_t bytes = work();
  lock.lock();
  running_ -= counted ? 1 : 0;
  if (optional) {
    optional_running_ = false;
    next_optional_ = Clock::now() + std::chrono::microseconds(bytes * 1'000'000 / limits_.optional_bytes_per_second);
  }
  changed_.notify_all();
}

}  // namespace stator::storage
