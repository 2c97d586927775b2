// The applier's thread (applier.h). It applies what waits and syncs where that is due. Another one deletes what was dropped.
#include "storage/items/applier.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "os/indirect_progress.h"
#include "storage/files/thread_name.h"

namespace stator::storage {

namespace {

// Rows that were applied stay in memory for so long at most. Spaces are also dropped by threads that do not wake this one.
constexpr std::chrono::milliseconds kWriteBackPause{1'000};
constexpr std::chrono::milliseconds kDeletionRoomPause{1'000};  // between attempts while the disk has no room for deletions
constexpr size_t kPassedBatchesMax = 64;  // bounds the search of the queue

Error stopped_applier() { return Error{ErrorCode::kClosed, "The applier has stopped", {}}; }

// Splits, removals and the metadata group concern other partitions too, so they keep their place in the order.
bool concerns_one_partition(const ApplyBatch& batch) {
  return batch.state.partition && batch.created.empty() && batch.gone.empty();
}

double seconds_since(std::chrono::steady_clock::time_point begin) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
}

}  // namespace

Applier::Applier(ItemStore& items, ApplierLimits limits, ItemsSynced on_synced, StorageObserver& observer,
                 std::vector<LogKeeper*> keepers, CallbackScope scope)
    : items_(items),
      limits_(limits),
      on_synced_(std::move(on_synced)),
      observer_(observer),
      keepers_(std::move(keepers)),
      scope_(scope),
      compactor_(items, {.budget = limits.budget, .waits = limits.waits}),
      thread_([this] {
        name_this_thread("applier");
        run();
      }) {}

Applier::~Applier() { stop(); }

bool Applier::try_apply(ApplyBatch& batch, Applied& applied) {
  const size_t bytes = batch.bytes();
  std::optional<Error> refused;
  {
    std::lock_guard lock(mutex_);
    if (failed_) {
      refused = failed_;
    } else if (stopping_) {
      refused = stopped_applier();
    } else if (waiting_.empty() || waiting_bytes_ + bytes <= limits_.queue_bytes_max) {
      waiting_.push_back({std::move(batch), std::move(applied), bytes, accepted_++});
      waiting_bytes_ += bytes;
      ++unapplied_;
      executor_.set_waiting(true);
      if (bytes <= limits_.now_bytes_max) wake_for_small_batches();
      if (waiting_.size() == 1) changed_.notify_one();
      return true;
    }
  }
  if (!refused) {
    observer_.queue_full("applier");
    return false;
  }
  const Applied taken = std::move(applied);
  if (taken) taken(Failure(*refused));
  return true;
}

bool Applier::try_apply_now(ApplyBatch& batch, Result<void>& outcome) {
  const size_t bytes = batch.bytes();
  if (bytes > limits_.now_bytes_max) return false;
  // The caller may be the only thread that serves reads.
  for (const LogKeeper* keeper : keepers_) {
    if (keeper->would_write(batch)) return false;
  }
  if (items_.has_other_writer()) return false;
  const auto begin = std::chrono::steady_clock::now();
  {
    std::lock_guard lock(mutex_);
    const bool idle = waiting_.empty() && sync_requests_.empty() && !busy_ && !lent_ && !failed_ && !stopping_;
    if (!idle) return false;
    if (items_.needs_write_back() || begin < pacer_.next_write()) return false;
    pacer_.wrote(bytes, begin);
    lent_ = true;
  }
  outcome = write(std::span(&batch, 1));
  if (outcome.ok()) observer_.items_apply(seconds_since(begin), 1, batch.rows.size(), bytes);
  {
    std::lock_guard lock(mutex_);
    lent_ = false;
    if (outcome.ok()) {
      unsynced_bytes_ += bytes;
      applied_at_ = std::chrono::steady_clock::now();
    }
    wake_for_small_batches();
    // What came meanwhile waits for this, and a sync may be due.
    if (stopping_ || !waiting_.empty() || !sync_requests_.empty() || unsynced_bytes_ >= limits_.sync_every_bytes ||
        items_.wants_write_back())
      changed_.notify_one();
  }
  if (!outcome.ok()) fail(outcome.error());
  return true;
}

void Applier::when_room(std::function<void()> again) {
  {
    std::lock_guard lock(mutex_);
    if (!stopping_ && !failed_ && waiting_bytes_ * 2 > limits_.queue_bytes_max) {
      waiting_for_room_.push_back(std::move(again));
      return;
    }
  }
  again();
}

void Applier::request_sync(ItemsSynced done) {
  std::optional<Error> refused;
  {
    std::lock_guard lock(mutex_);
    if (failed_) {
      refused = failed_;
    } else if (stopping_) {
      refused = stopped_applier();
    } else {
      sync_requests_.push_back({accepted_, std::move(done)});
      changed_.notify_one();
      return;
    }
  }
  if (done) done(Failure(*refused));
}

std::optional<Error> Applier::failure() const {
  std::lock_guard lock(mutex_);
  return failed_;
}

double Applier::waited_seconds() const {
  const std::lock_guard lock(mutex_);
  return waits_.seconds();
}

void Applier::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  small_may_pass_.notify_all();
  rows_dropped_.notify_all();
  if (small_thread_.joinable()) small_thread_.join();
  if (deleting_thread_.joinable()) deleting_thread_.join();
  if (thread_.joinable()) thread_.join();
  compactor_.stop();
}

void Applier::take_batch(size_t position, Taken& taken) {
  Waiting next = std::move(waiting_[position]);
  waiting_.erase(waiting_.begin() + static_cast<ptrdiff_t>(position));
  waiting_bytes_ -= next.bytes;
  taken.bytes += next.bytes;
  const auto [place, first] = taken.newest.try_emplace(next.batch.state.partition, taken.batches.size());
  if (!first) {
    taken.callbacks[place->second] = nullptr;
    place->second = taken.batches.size();
  }
  taken.batches.push_back(std::move(next.batch));
  taken.callbacks.push_back(std::move(next.applied));
}

Applier::Taken Applier::take() {
  Taken taken;
  std::lock_guard lock(mutex_);
  while (!waiting_.empty() && taken.bytes < limits_.write_bytes) take_batch(0, taken);
  waits_.set_waiting(!waiting_.empty() || (!taken.batches.empty() && std::chrono::steady_clock::now() < pacer_.next_write()));
  while (!sync_requests_.empty() && (waiting_.empty() || sync_requests_.front().after <= waiting_.front().number)) {
    taken.syncs.push_back(std::move(sync_requests_.front()));
    sync_requests_.pop_front();
  }
  taken.sync = !taken.syncs.empty() || unsynced_bytes_ + taken.bytes >= limits_.sync_every_bytes || sync_is_due() ||
               (stopping_ && waiting_.empty());
  return taken;
}

// Whether the waiting batch is independent of all those before it.
bool Applier::may_pass(size_t position) const {
  const ApplyBatch& batch = waiting_[position].batch;
  const auto is_independent = [&](const Waiting& other) {
    const PartitionState& state = other.batch.state;
    return concerns_one_partition(other.batch) && state.partition != batch.state.partition && state.space != batch.state.space;
  };
  return concerns_one_partition(batch) &&
         std::all_of(waiting_.begin(), waiting_.begin() + static_cast<ptrdiff_t>(position), is_independent);
}

Applier::Taken Applier::take_small() {
  Taken taken;
  if (!on_disk_ || lent_ || failed_) return taken;
  if (items_.needs_write_back() || std::chrono::steady_clock::now() < pacer_.next_write()) return taken;
  for (size_t i = 0; i < std::min(waiting_.size(), kPassedBatchesMax);) {
    if (taken.bytes + waiting_[i].bytes <= limits_.now_bytes_max && may_pass(i)) {
      take_batch(i, taken);
    } else {
      ++i;
    }
  }
  return taken;
}

void Applier::wake_for_small_batches() {
  if (!on_disk_ || waiting_.empty() || stopping_) return;
  if (!small_thread_.joinable()) small_thread_ = std::thread([this] { run_small_batches(); });
  small_may_pass_.notify_one();
}

void Applier::run_small_batches() {
  name_this_thread("applier-small");
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    Taken taken = take_small();
    if (taken.batches.empty()) {
      small_may_pass_.wait(lock);
      continue;
    }
    lent_ = true;
    lock.unlock();
    const os::RunningJob running(small_executor_);
    apply(taken);
    run_room_callbacks();
    lock.lock();
    lent_ = false;
    changed_.notify_one();
  }
}

bool Applier::sync_is_due() const {
  if (failed_ || synced_at_ >= applied_at_ + limits_.last_sync) return false;
  const auto now = std::chrono::steady_clock::now();
  return now >= applied_at_ + limits_.last_sync ||
         (synced_at_ < applied_at_ + limits_.sync_every && now >= synced_at_ + limits_.sync_every);
}

void Applier::run() {
  // When compactions are behind, LevelDB holds a write until one of them ends.
  const os::IndirectProgress other_threads(executor_, [this, &engine = items_.engine()] {
    uint64_t progress = oldest_waiting_.load(std::memory_order_relaxed);
    for (size_t i = 0; i < engine.stripes(); ++i) progress += engine.stripe(i).env().counters().table_bytes;
    return progress;
  });
  auto looked_at = std::chrono::steady_clock::now();  // for what is due, where nobody asked
  while (true) {
    bool stopping = false;
    {
      std::unique_lock lock(mutex_);
      const auto wanted = [this] {
        return !lent_ && (stopping_ || !waiting_.empty() || !sync_requests_.empty() ||
                          (unsynced_bytes_ >= limits_.sync_every_bytes && !failed_));
      };
      const auto writes_back = [this] { return !failed_ && items_.wants_write_back(); };
      wake_for_deletions();
      const bool woken = changed_.wait_for(lock, kWriteBackPause, [&] { return wanted() || writes_back(); });
      if (writes_back() || (!woken && !failed_ && items_.has_applied_rows())) {
        on_disk_ = true;
        wake_for_small_batches();
        lock.unlock();  // others may apply meanwhile
        const os::RunningJob running(executor_);
        write_back();
        lock.lock();
        on_disk_ = false;
      }
      const bool is_due = std::chrono::steady_clock::now() >= looked_at + kWriteBackPause && !lent_ && !failed_;
      if (!wanted() && !is_due) continue;
      looked_at = std::chrono::steady_clock::now();
      busy_ = true;
      stopping = stopping_;
    }
    const os::RunningJob running(executor_);
    Taken taken = take();
    if (taken.batches.empty()) {
      update_pace();  // compactions catch up while nothing is written
    } else {
      if (!failure() && items_.wants_write_back()) write_back();
      os::RunningJob::next();
      throttle();
      apply(taken);
      os::RunningJob::next();
    }
    if (taken.sync) sync(taken);
    run_room_callbacks();
    std::lock_guard lock(mutex_);
    busy_ = on_disk_ = false;
    if (waiting_.empty()) waits_.set_waiting(false);
    if (stopping && waiting_.empty() && taken.sync) break;  // callers may have applied during an earlier sync
  }
  fail(stopped_applier());  // what came in at the last moment
  run_room_callbacks();
}

void Applier::write_back() {
  update_pace();
  if (auto written = items_.write_back(); !written) {
    if (on_synced_) on_synced_(Failure(written.error()));
    fail(written.error());
    run_room_callbacks();
  }
}

void Applier::apply(Taken& taken) {
  size_t rows = 0;
  for (const ApplyBatch& batch : taken.batches) rows += batch.rows.size();
  const auto begin = std::chrono::steady_clock::now();
  const Result<void> outcome = write(taken.batches);
  if (outcome) observer_.items_apply(seconds_since(begin), taken.batches.size(), rows, taken.bytes);
  {
    std::lock_guard lock(mutex_);
    if (outcome) {
      unsynced_bytes_ += taken.bytes;
      pacer_.wrote(taken.bytes, begin);
      applied_at_ = std::chrono::steady_clock::now();
    }
    unapplied_ -= taken.batches.size();
    executor_.set_waiting(unapplied_ != 0);
    oldest_waiting_.store(waiting_.empty() ? accepted_ : waiting_.front().number, std::memory_order_relaxed);
  }
  scope_([&] {
    for (const Applied& applied : taken.callbacks) {
      if (applied) applied(outcome);
    }
  });
  if (!outcome) fail(outcome.error());
}

Result<void> Applier::write(std::span<const ApplyBatch> batches) {
  for (LogKeeper* keeper : keepers_) {
    if (auto kept = keeper->keep(batches); !kept) return kept;
  }
  auto applied = items_.apply(batches);
  for (LogKeeper* keeper : keepers_) {
    if (applied) keeper->applied(batches);
  }
  return applied;
}

// Keepers go first, because they record in items/ what they have synced. Nothing is applied in between, so they are durable as
// far as its answer says. Callers may apply again while items/ waits for the disk.
Result<std::vector<SyncedIndex>> Applier::sync_all() {
  for (LogKeeper* keeper : keepers_) {
    if (auto kept = keeper->sync(); !kept) return Failure(std::move(kept.error()));
  }
  {
    std::lock_guard lock(mutex_);
    unsynced_bytes_ = 0;
  }
  return items_.sync([this] {
    std::lock_guard lock(mutex_);
    busy_ = false;
    on_disk_ = true;
    wake_for_small_batches();
  });
}

void Applier::sync(Taken& taken) {
  const auto begin = std::chrono::steady_clock::now();
  const Result<std::vector<SyncedIndex>> outcome = sync_all();
  if (outcome) {
    observer_.items_sync(seconds_since(begin));
    std::lock_guard lock(mutex_);
    synced_at_ = std::chrono::steady_clock::now();
  }
  for (const SyncRequest& request : taken.syncs) {
    if (request.done) request.done(outcome);
  }
  if (on_synced_) on_synced_(outcome);
  if (!outcome) fail(outcome.error());
}

void Applier::update_pace() {
  const int level0_files = items_.engine().level0_files();
  std::lock_guard lock(mutex_);
  pacer_.set_level0_files(level0_files);
}

void Applier::throttle() {
  const auto begin = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  if (begin >= pacer_.next_write()) return;
  const os::DiskCall pause(os::DiskUse::kWrite);  // for the compactions
  changed_.wait_until(lock, pacer_.next_write(), [this] { return stopping_; });
  lock.unlock();
  observer_.items_throttled(seconds_since(begin));
}

void Applier::wake_for_deletions() {
  if (stopping_ || failed_ || !items_.has_dropped_rows()) return;
  if (!deleting_thread_.joinable()) deleting_thread_ = std::thread([this] { run_deletions(); });
  rows_dropped_.notify_one();
}

void Applier::run_deletions() {
  name_this_thread("deleter");
  std::unique_lock lock(mutex_);
  while (true) {
    rows_dropped_.wait(lock, [this] { return stopping_ || (!failed_ && items_.has_dropped_rows()); });
    const auto pause = items_.deletion_lacks_room() ? kDeletionRoomPause : limits_.delete_pause;
    if (rows_dropped_.wait_for(lock, pause, [this] { return stopping_; })) return;
    lock.unlock();
    delete_some();
    lock.lock();
  }
}

void Applier::delete_some() {
  if (!compactor_.is_short_of_space()) {
    if (deletions_.pause().count() != 0) return;
    deletions_.spend(2 * os::units_to_read(limits_.delete_rows, 0));  // each row is read, and only its key is written
  }
  auto more = items_.delete_dropped_rows(limits_.delete_rows);
  deletion_wait_.set("removing the items of deleted tables and moved replicas",
                     items_.deletion_lacks_room() ? os::kWaitsForRoom : items_.awaited_reader());
  if (more && !*more) compactor_.wake();
  if (more) return;
  fail(more.error());
  run_room_callbacks();
}

void Applier::run_room_callbacks() {
  std::vector<std::function<void()>> room;
  {
    std::lock_guard lock(mutex_);
    if (waiting_bytes_ * 2 <= limits_.queue_bytes_max || failed_ || stopping_) room.swap(waiting_for_room_);
  }
  for (const auto& again : room) again();
}

// Everything that waits gets the error, the newest callback of each partition only; and so does all that
// comes.
void Applier::fail(const Error& error) {
  std::deque<Waiting> waiting;
  std::deque<SyncRequest> syncs;
  {
    std::lock_guard lock(mutex_);
    if (!failed_ && error.code != ErrorCode::kClosed) failed_ = error;
    waiting.swap(waiting_);
    waiting_bytes_ = 0;
    unapplied_ -= waiting.size();
    executor_.set_waiting(unapplied_ != 0);
    syncs.swap(sync_requests_);
  }
  std::unordered_map<PartitionId, bool> told;
  for (auto next = waiting.rbegin(); next != waiting.rend(); ++next) {
    if (told.emplace(next->batch.state.partition, true).second && next->applied)
      next->applied(Failure(error));
  }
  for (const SyncRequest& request : syncs) {
    if (request.done) request.done(Failure(error));
  }
}

}  // namespace stator::storage
