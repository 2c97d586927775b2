// ReaderPool: threads for LevelDB reads, which block, so that the threads that drive Raft and its timers
// never do.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "storage/engine/fair_queue.h"
#include "storage/engine/read_budget.h"
#include "storage/files/observer.h"

namespace stator::storage {

// How much work was not done, by model::ShedReason.
using ShedCounts = std::array<std::atomic<uint64_t>, model::kShedReasonNames.size()>;

// Thread-safe. Jobs start in the order of a FairQueue. While all threads run other work, a reserve thread reads single items.
class ReaderPool {
 public:
  // Requires threads >= 1 and jobs_max >= 1.
  explicit ReaderPool(size_t threads, size_t jobs_max = 10'000, StorageObserver& observer = no_observer());
  // A pool for vector searches, whose threads start on demand. It counts into `shed`, which outlives it.
  ReaderPool(size_t threads, size_t jobs_max, ShedCounts& shed);
  // stop()s.
  ~ReaderPool();

  // False if the queue refuses the job or the pool has stopped. An accepted job always runs, so it has to check itself whether
  // its ticket has become obsolete. A job must not throw.
  [[nodiscard]] bool try_submit(std::function<void()> job, os::WorkTicket ticket = {});
  // Runs `reads` small reads on the caller's thread, while such reads come out of memory. False: not now; submit them.
  [[nodiscard]] bool try_here(const std::function<void()>& job, size_t reads);
  // Runs what was accepted, then ends the threads.
  void stop();
  size_t waiting() const;
  FairQueue::Duration backlog(const os::WorkTicket& ticket) const;
  ShedCounts& shed() { return shed_; }

 private:
  void start_thread(const char* name);
  void run();
  void run_reserve();
  // These require mutex_.
  bool needs_reserve() const { return long_running_ == threads_max_ && jobs_.size(model::WorkClass::kItem) != 0; }
  void wake_reserve();
  void run_first(model::WorkClass work, std::unique_lock<std::mutex>& lock);

  const size_t threads_max_;
  ShedCounts own_shed_{};
  ShedCounts& shed_ = own_shed_;
  StorageObserver& observer_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable reserve_needed_;
  FairQueue jobs_;           // by mutex_
  size_t long_running_ = 0;  // by mutex_: jobs of other classes than single items
  bool stopping_ = false;    // by mutex_
  ReadBudget budget_;
  std::vector<std::thread> threads_;
  std::thread reserve_;  // started when it is first needed
};

}  // namespace stator::storage
