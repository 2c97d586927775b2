// LocalDiscards: the discards that an operator has sent to this node, whether or not group 0 has stored them. Storing one needs
// a few bytes on a majority of disks, which only the discard itself may be able to free. Any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "model/document.h"
#include "os/mutex.h"

namespace stator::actors {

class LocalDiscards {
 public:
  // The values of the documents of api::discard_document(), by name.
  using Documents = std::map<std::string, std::string>;

  // `release_reserve` frees the space that is set aside for a discard, if the disk needs it. It may be null.
  explicit LocalDiscards(std::function<void()> release_reserve) : release_reserve_(std::move(release_reserve)) {}

  void release_reserve() const {
    if (release_reserve_) release_reserve_();
  }

  void add(const std::vector<model::DocumentChange>& changes) {
    const os::MutexLock lock(mutex_);
    for (const model::DocumentChange& change : changes) documents_[change.id.name] = change.value.value_or("");
  }

  // They are forgotten once the disk has room, because group 0 can store them then.
  Documents current(bool is_disk_full) {
    const os::MutexLock lock(mutex_);
    if (!is_disk_full) documents_.clear();
    return documents_;
  }

 private:
  const std::function<void()> release_reserve_;
  os::Mutex mutex_;
  Documents documents_ GUARDED_BY(mutex_);  // at most one for each table
};

}  // namespace stator::actors
