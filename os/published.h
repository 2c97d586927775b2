// Published: how the owner of some state shows it to other threads. Readers get an immutable snapshot, which stays valid and
// consistent for as long as they keep it. The lock covers only the replacement of a snapshot, so it is in no lock order.
#pragma once

#include <memory>
#include <utility>

#include "os/mutex.h"

namespace stator::os {

template <class T>
class Published {
 public:
  using Snapshot = std::shared_ptr<const T>;

  Published() : Published(T{}) {}
  explicit Published(T first) : current_(std::make_shared<const T>(std::move(first))) {}

  // Never null. Keep it in a variable to iterate over a part of it.
  Snapshot get() const {
    const MutexLock lock(mutex_);
    return current_;
  }

  void set(T value) {
    Snapshot other = std::make_shared<const T>(std::move(value));  // the old snapshot is destroyed without the lock
    const MutexLock lock(mutex_);
    current_.swap(other);
  }

  // Publishes a copy that `change` has modified. If another thread publishes meanwhile, `change` runs again on a new copy.
  template <class Change>
  void update(const Change& change) {
    while (true) {
      const Snapshot before = get();
      auto after = std::make_shared<T>(*before);
      change(*after);
      const MutexLock lock(mutex_);
      if (current_ != before) continue;
      current_ = std::move(after);
      return;
    }
  }

 private:
  mutable Mutex mutex_;
  Snapshot current_ GUARDED_BY(mutex_);
};

}  // namespace stator::os
