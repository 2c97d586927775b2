// OnceValue: a value that is set once, by any thread, and that other threads may wait for. It replaces std::future, whose waits
// the simulation of whole nodes cannot intercept (docs/internals/simulation.md).
#pragma once

#include <chrono>
#include <condition_variable>
#include <optional>
#include <utility>

#include "os/mutex.h"

namespace stator::os {

template <class T>
class OnceValue {
 public:
  // The first value stays. Returns whether this was the first.
  bool set(T value) {
    const MutexLock lock(mutex_);
    if (value_) return false;
    value_.emplace(std::move(value));
    changed_.notify_all();
    return true;
  }

  // These return null if there is no value yet. A value lives as long as this object, and its only reader may move from it.
  T* get() {
    const MutexLock lock(mutex_);
    return value_ ? &*value_ : nullptr;
  }
  T* wait_until(std::chrono::steady_clock::time_point deadline) {
    MutexLock lock(mutex_);
    return changed_.wait_until(lock, deadline, [this]() REQUIRES(mutex_) { return value_.has_value(); }) ? &*value_ : nullptr;
  }
  T* wait_for(std::chrono::steady_clock::duration timeout) { return wait_until(std::chrono::steady_clock::now() + timeout); }

  T& wait() {
    MutexLock lock(mutex_);
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return value_.has_value(); });
    T* const value = &*value_;  // it needs no lock once it is set
    return *value;
  }

 private:
  Mutex mutex_;
  std::condition_variable changed_;
  std::optional<T> value_ GUARDED_BY(mutex_);
};

}  // namespace stator::os
