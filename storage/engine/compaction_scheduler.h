// CompactionScheduler: decides when the background work of a store's item databases may start.
//
// LevelDB does three things in the background, the most urgent first. It writes a full memory table: that starts at once, since
// a writer may be waiting. It compacts a level that is over its size: only a few databases do so at a time, so that requests keep
// their share of the processors. And it compacts a table that was searched in vain once for each 16 KiB of it, even where a
// filter answered. Every put of a new item is such a search, so these optional compactions would rewrite the store without end.
// LevelDB has no option against them; here they are held to a rate.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "os/mutex.h"

namespace stator::storage {

struct CompactionLimits {
  size_t concurrent = 1;
  uint64_t optional_bytes_per_second = 4 * 1024 * 1024;  // that they write, in all databases together
};

// Thread-safe. Databases are numbered from 0, and each has one background thread.
class CompactionScheduler {
 public:
  CompactionScheduler(size_t databases, CompactionLimits limits) : limits_(limits), databases_(databases) {}

  // Nothing starts before this, unless it is urgent. `is_over_size` is asked on the database's background thread.
  void start(std::function<bool(size_t database)> is_over_size);
  // From here on everything starts at once, and `is_over_size` is not asked any more.
  void stop();

  // Calls `work` when it may start. It returns the bytes that it wrote.
  void run(size_t database, const std::function<uint64_t()>& work);
  // Counts the reasons for which the database's work starts at once.
  void change_urgency(size_t database, int change);
  // Counts the reasons for which optional compactions are not held to their rate.
  void change_demand(int change);

 private:
  using Clock = std::chrono::steady_clock;
  struct Database {
    int urgency = 0;
    bool over_size = false;
  };
  bool is_due(size_t database, Clock::time_point now) const REQUIRES(mutex_);
  bool is_next(size_t database, Clock::time_point now) const REQUIRES(mutex_);

  const CompactionLimits limits_;
  os::Mutex mutex_;
  std::condition_variable changed_;
  std::function<bool(size_t)> is_over_size_ GUARDED_BY(mutex_);
  std::vector<Database> databases_ GUARDED_BY(mutex_);
  std::deque<size_t> waiting_ GUARDED_BY(mutex_);  // in order of arrival
  size_t running_ GUARDED_BY(mutex_) = 0;          // not counting urgent work
  size_t asking_ GUARDED_BY(mutex_) = 0;           // threads in is_over_size_
  int demand_ GUARDED_BY(mutex_) = 0;
  bool optional_running_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  Clock::time_point next_optional_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
