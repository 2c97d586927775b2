// The first failed write, and its remedy (write_latch.h).
#include "storage/files/write_latch.h"

#include <utility>

#include "storage/files/status.h"

namespace stator::storage {

Failure WriteLatch::fail(const leveldb::Status& status, const std::string& path) {
  return fail(to_error(status, std::string("A write to ") + part_ + "/ failed", path));
}

Failure WriteLatch::fail(Error error) {
  const os::MutexLock lock(mutex_);
  if (failed_) return Failure(first_);
  error.what += ". Nothing more is written there; ";
  error.what += error.code == ErrorCode::kNoSpace
                    ? "free disk space, then restart"
                    : "check the disk, then restart; what was not confirmed is fetched from the other replicas";
  first_ = std::move(error);
  failed_ = true;
  if (first_.code == ErrorCode::kCorruption) observer_.damage_found(first_);  // a compaction could not read its input
  observer_.handle_failed(part_, first_);
  return Failure(first_);
}

std::optional<Error> WriteLatch::failure() const {
  if (!failed_) return std::nullopt;
  const os::MutexLock lock(mutex_);
  Error error = first_;
  error.code = ErrorCode::kHandleFailed;
  return error;
}

}  // namespace stator::storage
