// Adds, updates and removes the entries of waiting work.
#include "actors/runtime/work_waits.h"

#include <utility>

#include "actors/runtime/clock.h"

namespace stator::actors {

std::vector<WorkWaits::Entry> WorkWaits::entries() const {
  const os::MutexLock lock(mutex_);
  std::vector<Entry> entries;
  entries.reserve(entries_.size());
  for (const auto& [id, entry] : entries_) entries.push_back(entry);
  return entries;
}

void WorkWait::begin(std::string work, std::string cause) {
  if (waits_ == nullptr) return;
  const os::MutexLock lock(waits_->mutex_);
  if (id_ == 0) {
    id_ = ++waits_->last_id_;
    waits_->entries_[id_].since_ms = steady_millis();
  }
  WorkWaits::Entry& entry = waits_->entries_[id_];
  entry.work = std::move(work);
  entry.cause = std::move(cause);
}

void WorkWait::end() {
  if (id_ == 0) return;
  const os::MutexLock lock(waits_->mutex_);
  waits_->entries_.erase(std::exchange(id_, 0));
}

}  // namespace stator::actors
