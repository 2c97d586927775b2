// Adds, updates and removes the entries of waiting work.
#include "os/work_waits.h"

#include <utility>

namespace stator::os {

std::vector<WorkWaits::Entry> WorkWaits::entries() const {
  const os::MutexLock lock(mutex_);
  std::vector<Entry> entries;
  entries.reserve(entries_.size());
  for (const auto& [id, entry] : entries_) entries.push_back(entry);
  return entries;
}

void WorkWait::begin(std::string_view work, std::string_view cause, std::string_view indexed_table) {
  if (waits_ == nullptr) return;
  const os::MutexLock lock(waits_->mutex_);
  if (id_ == 0) id_ = ++waits_->last_id_;
  WorkWaits::Entry& entry = waits_->entries_[id_];
  entry.work = work;
  entry.cause = cause;
  entry.indexed_table = indexed_table;
}

void WorkWait::end() {
  if (id_ == 0) return;
  const os::MutexLock lock(waits_->mutex_);
  waits_->entries_.erase(std::exchange(id_, 0));
}

}  // namespace stator::os
