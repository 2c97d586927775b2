// The ledger advances whenever somebody looks at it, so an idle budget needs no thread.
#include "os/background_budget.h"

#include <algorithm>
#include <utility>

namespace stator::os {

using std::chrono::milliseconds;

void BackgroundBudget::advance() {
  const Clock::time_point before = std::exchange(now_, Clock::now());
  ledger_.advance(now_ - before);
}

void BackgroundBudget::update(model::LateRequests requests) {
  const MutexLock lock(mutex_);
  advance();
  rate_.update(requests, std::exchange(spent_in_period_, 0));
  ledger_.set_rate(rate_.per_second());
}

double BackgroundBudget::rate() const {
  const MutexLock lock(mutex_);
  return rate_.per_second();
}

bool BackgroundBudget::limits(BackgroundClass work) const {
  const MutexLock lock(mutex_);
  return Clock::now() < classes_[static_cast<size_t>(work)].limited_until;
}

BackgroundBudget::Receipt BackgroundBudget::spend(BackgroundClass work, WorkUnits units) {
  const MutexLock lock(mutex_);
  advance();
  spent_in_period_ += units;
  return ledger_.spend(work, units);
}

milliseconds BackgroundBudget::pause(BackgroundClass work, Receipt receipt) {
  constexpr std::chrono::seconds kLimitShownFor{2};
  advance();
  const auto time = std::chrono::ceil<milliseconds>(ledger_.time_to_pay(work, receipt));
  // Small pieces slow a job down even if it never waits, because each takes a round trip.
  if (time != milliseconds(0) || (work == BackgroundClass::kJob && rate_.per_second() < BackgroundRate::kInitial))
    classes_[static_cast<size_t>(work)].limited_until = now_ + kLimitShownFor;
  return std::min(time, BackgroundRate::kPeriod);
}

void BackgroundBudget::call_when_paid(BackgroundClass work, Receipt receipt, std::function<void()> callback) {
  const MutexLock lock(mutex_);
  if (stopping_) return;
  classes_[static_cast<size_t>(work)].waiting.emplace(receipt, std::move(callback));
  if (!thread_.joinable()) thread_ = std::thread([this] { run_callbacks(); });
  changed_.notify_one();
}

// Returns the time until the next callback may be due.
milliseconds BackgroundBudget::take_paid(std::vector<std::function<void()>>& callbacks) {
  milliseconds next = std::chrono::hours(1);
  for (size_t i = 0; i < classes_.size(); ++i) {
    for (auto& waiting = classes_[i].waiting; !waiting.empty(); waiting.erase(waiting.begin())) {
      if (const milliseconds time = pause(static_cast<BackgroundClass>(i), waiting.begin()->first); time != milliseconds(0)) {
        next = std::min(next, time);
        break;
      }
      callbacks.push_back(std::move(waiting.begin()->second));
    }
  }
  return next;
}

void BackgroundBudget::run_callbacks() {
  MutexLock lock(mutex_);
  while (!stopping_) {
    std::vector<std::function<void()>> callbacks;
    const milliseconds next = take_paid(callbacks);
    if (callbacks.empty()) {
      changed_.wait_for(lock, next);
    } else {
      const MutexUnlock unlocked(mutex_);
      for (const auto& callback : std::exchange(callbacks, {})) callback();
    }
  }
}

void BackgroundBudget::stop() {
  MutexLock lock(mutex_);
  stopping_ = true;
  changed_.notify_one();
  std::thread thread = std::move(thread_);
  const auto dropped = std::exchange(classes_, {});  // the callbacks are destroyed without the lock
  lock.unlock();
  if (thread.joinable()) thread.join();
}

WorkUnits Pacer::piece() const {
  if (budget_ == nullptr) return BackgroundLedger().piece();
  const MutexLock lock(budget_->mutex_);
  return budget_->ledger_.piece();
}

void Pacer::spend(WorkUnits units) {
  if (budget_ != nullptr && units != 0) receipt_ = budget_->spend(work_, units);
}

milliseconds Pacer::pause() const {
  if (budget_ == nullptr) return {};
  const MutexLock lock(budget_->mutex_);
  return budget_->pause(work_, receipt_);
}

bool Pacer::try_start(std::function<void()> resume) {
  if (pause() == milliseconds(0)) return true;
  if (std::exchange(awaited_, receipt_) != receipt_) budget_->call_when_paid(work_, receipt_, std::move(resume));
  return false;
}

}  // namespace stator::os
