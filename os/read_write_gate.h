// Lets in any number of readers, or the only writer, and starves neither: a waiting writer holds new readers back, and those
// enter before it writes again. std::shared_mutex would keep the writer out for as long as reads overlap.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "os/mutex.h"

namespace stator::os {

// For use with std::shared_lock and std::lock_guard. REQUIRES: only one thread at a time calls lock().
class ReadWriteGate {
 public:
  void lock_shared() {
    MutexLock lock(mutex_);
    ++(writing_ ? waiting_readers_ : readers_);
    for (const uint64_t write = writes_; writing_ && writes_ == write;) changed_.wait(lock);
  }
  void unlock_shared() {
    const MutexLock lock(mutex_);
    if (--readers_ == 0 && writing_) changed_.notify_all();
  }

  void lock() {
    MutexLock lock(mutex_);
    writing_ = true;
    while (readers_ != 0) changed_.wait(lock);
  }
  void unlock() {
    const MutexLock lock(mutex_);
    writing_ = false;
    ++writes_;
    readers_ = std::exchange(waiting_readers_, 0);
    changed_.notify_all();
  }

 private:
  Mutex mutex_;
  std::condition_variable changed_;
  size_t readers_ GUARDED_BY(mutex_) = 0;
  size_t waiting_readers_ GUARDED_BY(mutex_) = 0;
  bool writing_ GUARDED_BY(mutex_) = false;  // or waiting to write
  uint64_t writes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::os
