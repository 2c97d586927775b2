// Background threads wait here for their turn (compaction_scheduler.h).
#include "storage/engine/compaction_scheduler.h"

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

namespace stator::storage {

void CompactionScheduler::start(std::function<CompactionNeed(size_t)> need_of) {
  const os::MutexLock lock(mutex_);
  need_of_ = std::move(need_of);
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
  const CompactionNeed& need = databases_[database].need;
  if (demand_ > 0) return true;
  if (need.lacks_room && need.level0_files < kLevel0FilesStopping) return false;
  return need.over_size || (!optional_running_ && now >= next_optional_);
}

bool CompactionScheduler::is_next(size_t database, Clock::time_point now) const {
  std::optional<size_t> first;
  for (const size_t waiter : waiting_) {
    const int files = databases_[waiter].need.level0_files;
    const bool precedes = !first || (files >= kLevel0FilesBehind && files > databases_[*first].need.level0_files);
    if (precedes && is_due(waiter, now)) first = waiter;
  }
  // A flush waits for the writer, so a compaction for which the writer waits must never wait for a flush.
  const bool stops_writers = databases_[database].need.level0_files >= kLevel0FilesStopping;
  const size_t places_taken = stops_writers ? running_ - flushes_ : running_ + claims_;
  const bool has_extra_place = databases_[database].need.may_take_extra_place && claims_ == 0;
  return places_taken < limits_.concurrent + (has_extra_place ? 1 : 0) && first == database;
}

// A lower priority would not do: an unprivileged thread cannot take it back, and would be kept waiting with LevelDB's mutex.
bool CompactionScheduler::yield(size_t database) {
  constexpr std::chrono::milliseconds kSpreadingPause{1};  // for 64 KiB
  os::MutexLock lock(mutex_);
  const auto is_behind = [this](size_t one) REQUIRES(mutex_) { return databases_[one].need.level0_files >= kLevel0FilesBehind; };
  if (stopped_ || demand_ > 0 || claims_ > 0) return false;
  // The extra compaction is meant to use idle time, so it yields although it is behind.
  const bool is_extra = databases_[database].is_extra;
  if (!is_extra && (is_behind(database) || std::ranges::any_of(waiting_, is_behind))) return false;
  if (!is_extra && flushes_ == 0 && Clock::now() < spread_until_) {
    changed_.wait_for(lock, kSpreadingPause);
    return true;
  }
  if (databases_[database].urgency > 0 || !databases_[database].compacting) return false;
  lock.unlock();
  std::this_thread::yield();
  return true;
}

void CompactionScheduler::spread_writes_until(Clock::time_point end) {
  const os::MutexLock lock(mutex_);
  spread_until_ = end;
}

void CompactionScheduler::postpone_optional() {
  const os::MutexLock lock(mutex_);
  next_optional_ = std::max(next_optional_, Clock::now() + limits_.optional_postponement);
  changed_.notify_all();
}

void CompactionScheduler::run_in_turn(const std::function<void()>& flush) {
  os::MutexLock lock(mutex_);
  ++claims_;
  changed_.wait(lock, [this]() REQUIRES(mutex_) { return stopped_ || running_ < limits_.concurrent; });
  --claims_;
  ++running_;
  ++flushes_;
  lock.unlock();
  flush();
  lock.lock();
  --running_;
  --flushes_;
  changed_.notify_all();
}

// Returns false once the room on the disk has to be checked again.
bool CompactionScheduler::await_turn(size_t database, os::MutexLock& lock) {
  constexpr std::chrono::seconds kRoomCheckInterval{1};
  const Clock::time_point next_check = Clock::now() + kRoomCheckInterval;
  for (auto now = Clock::now(); now < next_check; now = Clock::now()) {
    if (is_urgent(database) || is_next(database, now)) return true;
    changed_.wait_until(lock, now < next_optional_ ? std::min(next_optional_, next_check) : next_check);
  }
  return is_urgent(database);
}

void CompactionScheduler::run(size_t database, const std::function<uint64_t()>& work) {
  os::MutexLock lock(mutex_);
  Database& self = databases_[database];
  changed_.wait(lock, [&]() REQUIRES(mutex_) { return is_urgent(database) || need_of_; });
  for (bool may_start = is_urgent(database); !may_start; may_start = await_turn(database, lock)) {
    // Without the lock, since LevelDB holds its own when urgency changes. Only this thread changes the sizes of its levels.
    ++asking_;
    const auto need_of = need_of_;
    lock.unlock();
    const CompactionNeed need = need_of(database);
    lock.lock();
    --asking_;
    self.need = need;
    if (std::ranges::find(waiting_, database) == waiting_.end()) waiting_.push_back(database);
    changed_.notify_all();
  }
  if (std::erase(waiting_, database) != 0) changed_.notify_all();

  const bool counted = !is_urgent(database);
  const bool optional = counted && !self.need.over_size && demand_ == 0;
  self.is_extra = counted && running_ - flushes_ >= limits_.concurrent;
  running_ += counted ? 1 : 0;
  self.compacting = counted;
  optional_running_ = optional_running_ || optional;
  lock.unlock();
  const uint64_t bytes = work();
  lock.lock();
  running_ -= counted ? 1 : 0;
  self.compacting = false;
  self.is_extra = false;
  if (optional) {
    optional_running_ = false;
    const std::chrono::microseconds rest(bytes * 1'000'000 / limits_.optional_bytes_per_second);
    next_optional_ = std::max(next_optional_, Clock::now() + rest);
  }
  changed_.notify_all();
}

}  // namespace stator::storage
