// Applier: applies to items/, on a thread of its own, or, where that has nothing to do, on the thread that has something to
// apply (two wake-ups less for a small batch). Its thread writes back to LevelDB what was applied, holds back by level-0 files
// before LevelDB would stop, syncs now and then so that logs can be cut and what is too old
// forgotten. Another thread deletes dropped spaces within the budget of background work, because its reads may take long.
//
// While that thread waits for the disk, a second one applies the small batches in the queue, past the large ones of other tables.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <unordered_map>
#include <vector>

#include "os/executor.h"
#include "os/wait_timer.h"
#include "os/work_waits.h"
#include "storage/items/compactor.h"
#include "storage/items/item_store.h"
#include "storage/items/write_pacer.h"
#include "storage/log/callback_scope.h"
#include "storage/log/log_keeper.h"
#include "storage/files/observer.h"

namespace stator::storage {

// Called once its batch can be read from the store, or never will be. Cumulative like Committed
// (committer_queue.h): of several batches of one partition in one write only the newest one's callback runs.
// On one of the applier's threads: short.
using Applied = std::function<void(const Result<void>&)>;
// Up to where each partition is durable; the error where that, or a write, failed. On the applier's thread.
using ItemsSynced = std::function<void(const Result<std::vector<SyncedIndex>>&)>;

struct ApplierLimits {
  size_t queue_bytes_max = 64 * 1024 * 1024;  // waiting; one batch of any size is accepted by an empty queue
  size_t write_bytes = 1024 * 1024;           // a LevelDB write closes after the batch that crosses this
  size_t sync_every_bytes =
      16 * 1024 * 1024;      // applied since the last sync: syncs by itself and tells on_synced
  // The same after so long, as long as something is written, and once more so long after the last write.
  std::chrono::milliseconds sync_every{65'000};
  // And at last so long after it: replicas are to hear of it when they may forget all requests.
  // (actors/replica/replica_driver.cpp holds it to be long enough.)
  std::chrono::milliseconds last_sync{305'000};
  size_t now_bytes_max = 64 * 1024;  // of a batch for try_apply_now(), or of those that pass others
  size_t delete_rows = 500;  // of dropped spaces at a time
  std::chrono::milliseconds delete_pause{10};  // at least, between two of those
  os::BackgroundBudget* budget = nullptr;      // outlives the applier
  os::WorkWaits* waits = nullptr;              // likewise
};

// Thread-safe.
class Applier {
 public:
  // Requires that `items` and `observer` outlive this. `on_synced` may be empty.
  // `keepers` outlive this too: they hear of each batch before items/ has it, and are synced whenever items/ is.
  Applier(ItemStore& items, ApplierLimits limits = {}, ItemsSynced on_synced = {},
          StorageObserver& observer = no_observer(), std::vector<LogKeeper*> keepers = {}, CallbackScope scope = no_callback_scope);
  // stop()s.
  ~Applier();

  // False, with `batch` untouched, where the bound is reached: the caller keeps it; commit minus applied
  // grows, and past its bound proposals are refused. It tries again when when_room() calls. After a failure
  // (or stop) it is accepted and its callback runs, on the caller's thread, with that error.
  [[nodiscard]] bool try_apply(ApplyBatch& batch, Applied& applied);
  // Applies a small batch at once, on the caller's thread, where nothing is before it and LevelDB does not hold back.
  // False, with `batch` untouched: not now, see try_apply().
  [[nodiscard]] bool try_apply_now(ApplyBatch& batch, Result<void>& outcome);
  void when_room(std::function<void()> again);
  // Syncs after all that was accepted before this call, then tells `done` and on_synced. Requests that wait
  // together share one sync.
  void request_sync(ItemsSynced done = {});
  void set_short_of_space(bool is_short) { compactor_.set_short_of_space(is_short); }

  std::optional<Error> failure() const;
  // For how long in all more has waited than one write takes, or compactions have held writes back.
  double waited_seconds() const;
  // Applies what waits, syncs, then ends the thread.
  void stop();

 private:
  struct Waiting {
    ApplyBatch batch;
    Applied applied;
    size_t bytes;
    uint64_t number;  // so many batches were accepted before it
  };
  struct SyncRequest {
    uint64_t after;  // so many batches were accepted before it
    ItemsSynced done;
  };
  struct Taken {
    std::vector<ApplyBatch> batches;
    std::vector<Applied> callbacks;
    std::unordered_map<PartitionId, size_t> newest;  // the position of each partition's last batch
    size_t bytes = 0;
    std::vector<SyncRequest> syncs;
    bool sync = false;
  };
  void run();
  Taken take();
  void take_batch(size_t position, Taken& taken);  // by mutex_
  bool may_pass(size_t position) const;            // by mutex_
  Taken take_small();                              // by mutex_
  void run_small_batches();
  void wake_for_small_batches();  // by mutex_
  void apply(Taken& taken);
  Result<void> write(std::span<const ApplyBatch> batches);
  void sync(Taken& taken);
  Result<std::vector<SyncedIndex>> sync_all();
  bool sync_is_due() const;  // by mutex_
  void write_back();
  void throttle();
  void update_pace();
  void wake_for_deletions();  // by mutex_
  void run_deletions();
  void delete_some();
  void run_room_callbacks();
  void fail(const Error& error);

  ItemStore& items_;
  const ApplierLimits limits_;
  const ItemsSynced on_synced_;
  StorageObserver& observer_;
  const std::vector<LogKeeper*> keepers_;
  const CallbackScope scope_;
  os::Executor executor_{"applier", os::Executor::Backlog::kReported, model::Stage::kApplying};
  // Small batches that pass an older one are no progress for it, so their thread has an executor of its own.
  os::Executor small_executor_{"applier", os::Executor::Backlog::kReported, model::Stage::kApplying};
  std::atomic<uint64_t> oldest_waiting_{0};  // the number of that batch, as of the last write
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::condition_variable small_may_pass_;
  std::condition_variable rows_dropped_;
  std::deque<Waiting> waiting_;                          // by mutex_
  size_t waiting_bytes_ = 0;                             // by mutex_
  uint64_t accepted_ = 0;                                // by mutex_: batches, ever
  size_t unapplied_ = 0;                                 // by mutex_: batches that wait, or are being applied
  std::deque<SyncRequest> sync_requests_;                // by mutex_
  std::vector<std::function<void()>> waiting_for_room_;  // by mutex_
  std::optional<Error> failed_;                          // by mutex_
  bool stopping_ = false;                                // by mutex_
  size_t unsynced_bytes_ = 0;                            // by mutex_
  // By mutex_: when something was applied last, and synced. A start counts as both: replicas remember what was before it.
  std::chrono::steady_clock::time_point applied_at_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point synced_at_ = applied_at_;
  bool busy_ = false;                                    // by mutex_: the thread has taken something
  bool on_disk_ = false;                                 // by mutex_: the thread writes back or syncs
  bool lent_ = false;                                    // by mutex_: a caller or the second thread applies
  os::Pacer deletions_{limits_.budget, os::BackgroundClass::kDeletion};  // deleting_thread_'s
  os::WorkWait deletion_wait_{limits_.waits};                            // likewise
  WritePacer pacer_;                                     // by mutex_
  os::WaitTimer waits_;                                  // by mutex_
  Compactor compactor_;
  std::thread small_thread_;  // by mutex_ until stopping_; starts on demand
  std::thread deleting_thread_;  // the same
  std::thread thread_;
};

}  // namespace stator::storage
