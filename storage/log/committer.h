// Committer: the only writer of log/. Everything that waits goes into one synced batch, since
// group commit decides write speed; then each replica gets one callback. The decisions are
// committer_queue.h's.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "os/executor.h"
#include "os/wait_timer.h"
#include "storage/log/callback_scope.h"
#include "storage/log/committer_queue.h"
#include "storage/log/sync_times.h"
#include "storage/files/observer.h"

namespace stator::storage {

// Thread-safe. Callbacks run in the order of the batches, on the committer's thread or within start().
class Committer {
 public:
  // Requires that `log` and `observer` outlive this, and that nobody else writes to `log`.
  explicit Committer(LogStore& log, CommitterLimits limits = {}, StorageObserver& observer = no_observer(),
                     CallbackScope scope = no_callback_scope);
  // stop()s.
  ~Committer();

  // False, with `submission` untouched, where the queue's bound is reached: the caller keeps it, refuses new
  // proposals, and tries again when when_room() calls. After a write has failed (or after stop) it is
  // accepted and its callback runs, on the caller's thread, with that error.
  [[nodiscard]] bool try_submit(Submission& submission);
  // The same, but an idle committer does not begin before start(), so that many submissions share a sync.
  [[nodiscard]] bool try_queue(Submission& submission);
  // Has what is queued written: by this thread if the committer is idle and the work is short (CommitterLimits), and
  // otherwise by the committer's. REQUIRES: the caller holds no lock that a callback takes.
  void start();
  // Runs `again` once, as soon as the queue is at most half full; at once where it is already.
  void when_room(std::function<void()> again);

  // The first failed write; nullopt while all is well. Once set, nothing is written any more.
  std::optional<Error> failure() const;
  // Does not wait for the disk.
  SyncTimes sync_times() const;
  // For how long in all it has written full batches while more waited. Slow syncs alone add nothing.
  double waited_seconds() const;
  // Writes what waits, then ends the thread. What is submitted later gets kClosed.
  void stop();

 private:
  void run();
  // Both take the locked mutex_. The first releases it, and the second only while it writes.
  void wake(std::unique_lock<std::mutex> lock);
  void write_next(std::unique_lock<std::mutex>& lock);
  void write(CommitBatch batch);

  LogStore& log_;
  StorageObserver& observer_;
  const CallbackScope scope_;
  os::Executor executor_{"committer", os::Executor::Backlog::kReported};
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  CommitterQueue queue_;                                 // by mutex_
  std::vector<std::function<void()>> waiting_for_room_;  // by mutex_
  bool stopping_ = false;                                // by mutex_
  bool busy_ = false;                                    // by mutex_: a batch is taken, and its callbacks have not ended
  SyncTimes sync_times_;                                 // by mutex_
  os::WaitTimer waits_;                                  // by mutex_
  std::thread thread_;
};

}  // namespace stator::storage
