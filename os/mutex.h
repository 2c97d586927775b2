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
#include <shared_mutex>

#if defined(__clang__)
#define STATOR_THREAD_ANNOTATION(attribute) __attribute__((attribute))
#else
#define STATOR_THREAD_ANNOTATION(attribute)
#endif

// The field may be used only while the mutex is held.
#define GUARDED_BY(mutex) STATOR_THREAD_ANNOTATION(guarded_by(mutex))
// The caller holds these mutexes, and holds them again when the function returns.
#define REQUIRES(...) STATOR_THREAD_ANNOTATION(requires_capability(__VA_ARGS__))
// The body of the function is not checked. A comment says why that cannot be avoided.
#define NO_THREAD_SAFETY_ANALYSIS STATOR_THREAD_ANNOTATION(no_thread_safety_analysis)

namespace stator::os {

class STATOR_THREAD_ANNOTATION(capability("mutex")) Mutex {
 public:
  // Whether another thread holds it at this moment. For a caller that would rather not wait. REQUIRES: this thread does not.
  bool is_taken() { return !std::unique_lock(native_, std::try_to_lock).owns_lock(); }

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

// Takes over a MutexLock that another function has to release. clang assumes that the MutexLock still holds the mutex.
using UncheckedLock = std::unique_lock<std::mutex>;

// Held by one WriterLock, or by any number of ReaderLocks.
class STATOR_THREAD_ANNOTATION(capability("mutex")) SharedMutex {
 private:
  friend class ReaderLock;
  friend class WriterLock;
  std::shared_mutex native_;
};

class STATOR_THREAD_ANNOTATION(scoped_lockable) ReaderLock {
 public:
  explicit ReaderLock(SharedMutex& mutex) STATOR_THREAD_ANNOTATION(acquire_shared_capability(mutex)) : lock_(mutex.native_) {}
  ~ReaderLock() STATOR_THREAD_ANNOTATION(release_capability()) {}

 private:
  const std::shared_lock<std::shared_mutex> lock_;
};

class STATOR_THREAD_ANNOTATION(scoped_lockable) WriterLock {
 public:
  explicit WriterLock(SharedMutex& mutex) STATOR_THREAD_ANNOTATION(acquire_capability(mutex)) : lock_(mutex.native_) {}
  ~WriterLock() STATOR_THREAD_ANNOTATION(release_capability()) {}

 private:
  const std::lock_guard<std::shared_mutex> lock_;
};

}  // namespace stator::os
