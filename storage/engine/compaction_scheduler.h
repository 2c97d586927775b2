// CompactionScheduler: decides when the background work of a store's item databases may start.
//
// LevelDB does three things in the background, the most urgent first:
//   - It writes a full memory table. That starts at once, since a writer may be waiting.
//   - It compacts a level that is over its size. Only a few databases do so at a time, in turn, but those that are behind first.
//     Unless they are behind, they give up the processor to any waiting thread after each piece that they write.
//   - It compacts a table that was searched in vain once for each 16 KiB of it, even where a filter answered. Every put of a new
//     item is such a search, so these optional compactions would rewrite the store without end. LevelDB has no option against
//     them. Here they are held to a rate, and left out while writers fill one memory table after the other. So are those of
//     levels that are over LevelDB's size, but not over ours (compaction_need.h).
//
// A compaction cannot be abandoned, and one that has filled the disk keeps everything else from freeing space. So none starts
// without room, unless LevelDB stops writers for it, or it is in demand. Whoever demands one has checked what it will drop.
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

// LevelDB would compact level 0 at 4 tables. A large stripe waits for this number (compaction_need.h).
inline constexpr int kLevel0FilesDue = 8;
// From this number on, compactions stop yielding and writers are slowed down.
inline constexpr int kLevel0FilesBehind = 9;
// From this number on, LevelDB stops writers until it has compacted.
inline constexpr int kLevel0FilesStopping = 12;

struct CompactionNeed {
  bool over_size = false;
  int level0_files = 0;
  // A compaction waits for the disk for a third of its time, so one more may run while writers are slowed down.
  bool may_take_extra_place = false;
  bool lacks_room = false;  // on the disk
};

struct CompactionLimits {
  size_t concurrent = 1;
  uint64_t optional_bytes_per_second = 4 * 1024 * 1024;  // that they write, in all databases together
  std::chrono::seconds optional_postponement{10};
};

// Thread-safe. Databases are numbered from 0, and each has one background thread.
class CompactionScheduler {
 public:
  CompactionScheduler(size_t databases, CompactionLimits limits) : limits_(limits), databases_(databases) {}

  // Nothing starts before this, unless it is urgent. `need_of` is asked on the database's background thread.
  void start(std::function<CompactionNeed(size_t database)> need_of);
  // From here on everything starts at once, and `need_of` is not asked any more.
  void stop();

  // Calls `work` when it may start. It returns the bytes that it wrote.
  void run(size_t database, const std::function<uint64_t()>& work);
  // Calls `flush` in the place of a compaction, and before those that wait.
  void run_in_turn(const std::function<void()>& flush);
  // Called by the work of run() between its pieces. Returns whether it offered the processor to other threads.
  bool yield(size_t database);
  void postpone_optional();
  // Until `end`, yield() holds flushes and compactions below the speed of a cloud's volume, unless they are behind or asked for.
  // At full speed they use up its allowance, and the log's syncs wait for the next one.
  void spread_writes_until(std::chrono::steady_clock::time_point end);
  // Counts the reasons for which the database's work starts at once.
  void change_urgency(size_t database, int change);
  // Counts the reasons for which compactions are held neither to their rate nor to the room on the disk.
  void change_demand(int change);

 private:
  using Clock = std::chrono::steady_clock;
  struct Database {
    int urgency = 0;
    CompactionNeed need;
    bool compacting = false;  // with work that was not urgent
    bool is_extra = false;    // its compaction runs beyond CompactionLimits::concurrent
  };
  bool is_urgent(size_t database) const REQUIRES(mutex_) { return stopped_ || databases_[database].urgency > 0; }
  bool await_turn(size_t database, os::MutexLock& lock) REQUIRES(mutex_);
  bool is_due(size_t database, Clock::time_point now) const REQUIRES(mutex_);
  bool is_next(size_t database, Clock::time_point now) const REQUIRES(mutex_);

  const CompactionLimits limits_;
  os::Mutex mutex_;
  std::condition_variable changed_;
  std::function<CompactionNeed(size_t)> need_of_ GUARDED_BY(mutex_);
  std::vector<Database> databases_ GUARDED_BY(mutex_);
  std::deque<size_t> waiting_ GUARDED_BY(mutex_);  // in order of arrival
  size_t running_ GUARDED_BY(mutex_) = 0;          // not counting urgent work
  size_t asking_ GUARDED_BY(mutex_) = 0;           // threads in need_of_
  size_t claims_ GUARDED_BY(mutex_) = 0;           // threads that wait for a place in run_in_turn()
  size_t flushes_ GUARDED_BY(mutex_) = 0;          // those that have one; running_ includes them
  int demand_ GUARDED_BY(mutex_) = 0;
  bool optional_running_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  Clock::time_point next_optional_ GUARDED_BY(mutex_);
  Clock::time_point spread_until_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
