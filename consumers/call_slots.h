// CallSlots limits how many calls of its handler a member makes at a time. Callers get their slots in the order of their arrival,
// so a shard with a backlog cannot starve the others. Thread-safe.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <stop_token>
#include <vector>

#include "os/mutex.h"

namespace stator::consumers {

class CallSlots {
 public:
  // A limit of 0 means that there is none.
  explicit CallSlots(size_t limit) : limit_(limit) {}

  // The constructor blocks until the caller has a slot, or until a stop is requested. No call may follow in that case.
  class Slot {
   public:
    Slot(CallSlots& slots, const std::stop_token& stop) : slots_(slots) { slots_.enter(this, stop); }
    ~Slot() { slots_.leave(this); }
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;

   private:
    CallSlots& slots_;
  };

 private:
  void enter(const Slot* slot, const std::stop_token& stop) {
    if (limit_ == 0) return;
    os::MutexLock lock(mutex_);
    queue_.push_back(slot);
    changed_.wait(lock, stop, [&]() REQUIRES(mutex_) {
      return static_cast<size_t>(std::ranges::find(queue_, slot) - queue_.begin()) < limit_;
    });
  }
  void leave(const Slot* slot) {
    if (limit_ == 0) return;
    const os::MutexLock lock(mutex_);
    std::erase(queue_, slot);
    changed_.notify_all();
  }

  const size_t limit_;
  os::Mutex mutex_;
  std::condition_variable_any changed_;
  std::vector<const Slot*> queue_ GUARDED_BY(mutex_);  // one for each sending thread; the first `limit_` may call
};

}  // namespace stator::consumers
