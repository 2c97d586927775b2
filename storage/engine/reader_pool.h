// ReaderPool: threads for LevelDB reads, which block, so that the threads that drive Raft and its timers
// never do.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "storage/engine/read_budget.h"
#include "storage/files/observer.h"

namespace stator::storage {

// Thread-safe. Jobs start in the order in which they were submitted, with one exception: while all threads run jobs of unknown
// length, a reserve thread takes the short ones.
class ReaderPool {
 public:
  enum class Length : uint8_t { kUnknown, kShort };

  // Requires threads >= 1 and jobs_max >= 1.
  explicit ReaderPool(size_t threads, size_t jobs_max = 10'000, StorageObserver& observer = no_observer());
  // stop()s.
  ~ReaderPool();

  // False where the queue is full or the pool stopped: the request is answered as throttled. A job must not
  // throw.
  [[nodiscard]] bool try_submit(std::function<void()> job, Length length = Length::kUnknown);
  // Runs `reads` small reads on the caller's thread, while such reads come out of memory. False: not now; submit them.
  [[nodiscard]] bool try_here(const std::function<void()>& job, size_t reads);
  // Runs what was accepted, then ends the threads.
  void stop();
  size_t waiting() const;

 private:
  struct Job {
    std::function<void()> run;
    uint64_t number = 0;  // in the order of submission
  };

  void run();
  void run_reserve();
  // These require mutex_.
  bool needs_reserve() const { return unknown_running_ == threads_.size() && !short_jobs_.empty(); }
  void wake_reserve();
  static void run_first(std::deque<Job>& jobs, std::unique_lock<std::mutex>& lock);

  const size_t jobs_max_;
  StorageObserver& observer_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable reserve_needed_;
  std::deque<Job> jobs_;                    // by mutex_: those of unknown length
  std::deque<Job> short_jobs_;              // by mutex_
  uint64_t submitted_ = 0;                  // by mutex_
  size_t unknown_running_ = 0;              // by mutex_
  bool stopping_ = false;                   // by mutex_
  ReadBudget budget_;
  std::vector<std::thread> threads_;
  std::thread reserve_;  // started when it is first needed
};

}  // namespace stator::storage
