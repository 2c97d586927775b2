// LocalDiscards: the discards that an operator has given while this node ran, whether or not group 0 has stored them. Storing one
// needs a few bytes on a majority of disks, which only the discard itself may be able to free. Any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "model/ids.h"
#include "os/mutex.h"

namespace stator::actors {

class LocalDiscards {
 public:
  struct Discard {
    model::Stamp before;
    bool is_new = true;       // no trim has acted on it yet
    bool is_in_force = true;  // the disk has been full at each trim since
  };
  // By the name of their api::discard_document().
  using Discards = std::map<std::string, Discard>;

  // `release_reserve` frees the space that is set aside for a discard, if the disk needs it. It may be null.
  explicit LocalDiscards(std::function<void()> release_reserve) : release_reserve_(std::move(release_reserve)) {}

  void release_reserve() const {
    if (release_reserve_) release_reserve_();
  }

  // A node may receive one command twice: from the operator, and from group 0.
  void add(const std::string& name, model::Stamp before) {
    const os::MutexLock lock(mutex_);
    const auto known = discards_.find(name);
    if (known == discards_.end() || known->second.before != before) discards_[name] = {before};
  }

  // Called once for each trim.
  Discards take(bool is_disk_full, model::Stamp clock) {
    const os::MutexLock lock(mutex_);
    for (auto& [name, discard] : discards_) discard.is_in_force &= is_disk_full;
    Discards taken = discards_;
    for (auto& [name, discard] : discards_) discard.is_new = false;
    std::erase_if(discards_, [clock](const auto& one) {
      return !one.second.is_in_force && one.second.before.micros + kRememberedMicros < clock.micros;
    });
    return taken;
  }

 private:
  static constexpr uint64_t kRememberedMicros = 60'000'000;

  const std::function<void()> release_reserve_;
  os::Mutex mutex_;
  Discards discards_ GUARDED_BY(mutex_);  // at most one for each table
};

}  // namespace stator::actors
