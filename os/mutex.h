// A mutex whose use clang checks at compile time (-Wthread-safety, in tests/tidy/test_new_files.py). Other compilers ignore the
// annotations, and the generated code is that of std::mutex.
//
//   mutable os::Mutex mutex_;
//   size_t bytes_ GUARDED_BY(mutex_) = 0;
//   void evict() REQUIRES(mutex_);
//
// clang checks a lambda as a function of its own, so one that runs under the lock says so: [this]() REQUIRES(mutex_) { ... }.
#pragma once

#include <mutex>

#if defined(__clang__)
#define STATOR_THREAD_ANNOTATION(attribute) __attribute__((attribute))
#else
#define STATOR_THREAD_ANNOTATION(attribute)
#endif

// The field may be used only while the mutex is held.
#define GUARDED_BY(mutex) STATOR_THREAD_ANNOTATION(guarded_by(mutex))
// The caller holds these mutexes, and holds them again when the function returns.
#define REQUIRES(...) STATOR_THREAD_ANNOTATION(requires_capability(__VA_ARGS__))

namespace stator::os {

class STATOR_THREAD_ANNOTATION(capability("mutex")) Mutex {
 private:
  friend class MutexLock;
  friend class MutexUnlock;
  std::mutex native_;
};

// Holds a mutex until the end of the scope. It can be passed to a std::condition_variable.
class STATOR_THREAD_ANNOTATION(scoped_lockable) MutexLock : public std::unique_lock<std::mutex> {
 public:
  explicit MutexLock(Mutex& mutex) STATOR_THREAD_ANNOTATION(acquire_capability(mutex)) : unique_lock(mutex.native_) {}
  ~MutexLock() STATOR_THREAD_ANNOTATION(release_capability()) {}

  void lock() STATOR_THREAD_ANNOTATION(acquire_capability()) { unique_lock::lock(); }
  void unlock() STATOR_THREAD_ANNOTATION(release_capability()) { unique_lock::unlock(); }
};

// Releases a mutex that the caller holds until the end of the scope.
class STATOR_THREAD_ANNOTATION(scoped_lockable) MutexUnlock {
 public:
  explicit MutexUnlock(Mutex& mutex) STATOR_THREAD_ANNOTATION(release_capability(mutex)) : native_(mutex.native_) {
    native_.unlock();
  }
  ~MutexUnlock() STATOR_THREAD_ANNOTATION(release_capability()) { native_.lock(); }
  MutexUnlock(const MutexUnlock&) = delete;
  MutexUnlock& operator=(const MutexUnlock&) = delete;

 private:
  std::mutex& native_;
};

}  // namespace stator::os
