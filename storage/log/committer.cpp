// The committer's thread (committer.h). Callbacks run without the lock, so that they may submit again.
#include "storage/log/committer.h"

#include <chrono>
#include <utility>

#include "os/time_slice.h"
#include "storage/files/thread_name.h"

namespace stator::storage {

namespace {

constexpr std::chrono::milliseconds kCompanyTimeout{2};
constexpr double kBusySubmissionsPerSecond = 2500;

Error stopped_committer() { return Error{ErrorCode::kClosed, "The committer has stopped", {}}; }

}  // namespace

Committer::Committer(LogStore& log, CommitterLimits limits, StorageObserver& observer, CallbackScope scope)
    : log_(log), observer_(observer), scope_(scope), queue_(limits), thread_([this] {
        name_this_thread("committer");
        run();
      }) {}

Committer::~Committer() { stop(); }

bool Committer::try_submit(Submission& submission) {
  const bool accepted = try_queue(submission);
  wake(std::unique_lock(mutex_));
  return accepted;
}

void Committer::start() {
  std::unique_lock lock(mutex_);
  if (!busy_ && !stopping_ && queue_.has_short_work()) {
    executor_.set_waiting(false);  // the watchdog counts this job as the caller's
    write_next(lock);
  }
  wake(std::move(lock));
}

void Committer::wake(std::unique_lock<std::mutex> lock) {
  const bool has_waiting = queue_.waiting() != 0;
  if (has_waiting) executor_.set_waiting(true);
  const bool is_needed = has_waiting || stopping_;
  lock.unlock();
  if (is_needed) changed_.notify_one();
}

bool Committer::try_queue(Submission& submission) {
  std::optional<Error> refused;
  {
    std::unique_lock lock(mutex_);
    if (stopping_) {
      refused = stopped_committer();
    } else {
      switch (queue_.offer(submission)) {
        case CommitterQueue::Offer::kAccepted:
          return true;
        case CommitterQueue::Offer::kFull:
          break;
        case CommitterQueue::Offer::kFailed:
          refused = queue_.failure();
          break;
      }
    }
  }
  if (!refused) {
    observer_.queue_full("committer");
    return false;
  }
  const Submission taken = std::move(submission);
  if (taken.committed) taken.committed(Failure(*refused));
  return true;
}

void Committer::when_room(std::function<void()> again) {
  {
    std::lock_guard lock(mutex_);
    if (!stopping_ && !queue_.failure() && !queue_.has_room()) {
      waiting_for_room_.push_back(std::move(again));
      return;
    }
  }
  again();
}

std::optional<Error> Committer::failure() const {
  std::lock_guard lock(mutex_);
  return queue_.failure();
}

SyncTimes Committer::sync_times() const {
  std::lock_guard lock(mutex_);
  return sync_times_;
}

double Committer::waited_seconds() const {
  const std::lock_guard lock(mutex_);
  return waits_.seconds();
}

void Committer::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void Committer::run() {
  os::TimeSlice time_slice(kBusySubmissionsPerSecond);
  std::unique_lock lock(mutex_);
  while (true) {
    time_slice.adjust(std::chrono::steady_clock::now());
    executor_.set_waiting(queue_.has_work());
    changed_.wait(lock, [this] { return !busy_ && (queue_.has_work() || stopping_); });
    if (!queue_.has_work()) break;
    if (queue_.awaits_company())
      changed_.wait_for(lock, kCompanyTimeout, [this] { return !queue_.awaits_company() || stopping_; });
    if (busy_ || !queue_.has_work()) continue;  // start() has taken it meanwhile
    executor_.set_waiting(true);                // clients wait for the batch that is being written, too
    const os::RunningJob running(executor_);
    time_slice.count(queue_.waiting());
    write_next(lock);
  }
  const std::vector<std::function<void()>> room = std::exchange(waiting_for_room_, {});
  lock.unlock();
  for (const auto& again : room) again();
}

void Committer::write_next(std::unique_lock<std::mutex>& lock) {
  CommitBatch batch = queue_.take();
  busy_ = true;
  waits_.set_waiting(queue_.waiting() != 0);
  sync_times_.begin(std::chrono::steady_clock::now());
  lock.unlock();
  write(std::move(batch));
  lock.lock();
  busy_ = false;
}

void Committer::write(CommitBatch batch) {
  const auto begin = std::chrono::steady_clock::now();
  Result<void> outcome = log_.write(batch.updates);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
  if (outcome) observer_.log_sync(took.count(), batch.updates.size(), batch.entries, batch.bytes);

  std::vector<Committed> refused;
  std::vector<std::function<void()>> room;
  {
    std::lock_guard lock(mutex_);
    sync_times_.end(std::chrono::steady_clock::now());
    waits_.set_waiting(false);
    refused = queue_.finish(outcome);
    if (queue_.has_room()) room.swap(waiting_for_room_);
  }
  scope_([&] {
    for (const Committed& committed : batch.callbacks) {
      if (committed) committed(outcome);
    }
  });
  for (const Committed& committed : refused) {
    if (committed) committed(outcome);
  }
  for (const auto& again : room) again();
}

}  // namespace stator::storage
