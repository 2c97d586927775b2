// WriteLatch: what every writer of acknowledged data does after a failed write or sync. It keeps the first error, which forbids
// further writes, and reports it to the observer, which takes the node out of service. Writing again would not be safe: a failed
// append leaves a hole, and a second sync succeeds without saving the pages that the first one lost. Thread-safe.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "leveldb/status.h"
#include "os/mutex.h"
#include "storage/files/error.h"
#include "storage/files/observer.h"

namespace stator::storage {

class WriteLatch {
 public:
  // `part` is the folder of the store that is written: "log", "items" or "changes". Both arguments outlive the latch.
  WriteLatch(const char* part, StorageObserver& observer) : part_(part), observer_(observer) {}

  // Both return the first error, with its remedy.
  Failure fail(const leveldb::Status& status, const std::string& path);
  Failure fail(Error error);
  // The first error, with the code kHandleFailed; nullopt while all is well.
  [[nodiscard]] std::optional<Error> failure() const;

 private:
  const char* const part_;
  StorageObserver& observer_;
  std::atomic<bool> failed_{false};
  mutable os::Mutex mutex_;
  Error first_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
