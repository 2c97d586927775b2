// Write-ahead logs behind a lock each (wal_group.h).
#include "storage/engine/wal_group.h"

#include <utility>

#include "os/mutex.h"

namespace stator::storage {

struct WalGroup::Log {
  explicit Log(std::unique_ptr<leveldb::WritableFile> opened) : file(std::move(opened)) {}

  os::Mutex mutex;
  std::unique_ptr<leveldb::WritableFile> file GUARDED_BY(mutex);  // null once it is closed
  bool unsynced GUARDED_BY(mutex) = false;
};

class WalGroup::File final : public leveldb::WritableFile {
 public:
  File(WalGroup& group, std::shared_ptr<Log> log) : group_(group), log_(std::move(log)) {}

  ~File() override {
    (void)Close();  // the group remembers a failure
    const os::MutexLock lock(group_.mutex_);
    std::erase(group_.logs_, log_);
  }

  leveldb::Status Append(const leveldb::Slice& data) override {
    const os::MutexLock lock(log_->mutex);
    log_->unsynced = true;
    return log_->file->Append(data);
  }

  leveldb::Status Flush() override {
    const os::MutexLock lock(log_->mutex);
    return log_->file->Flush();
  }

  leveldb::Status Sync() override { return group_.sync(*log_); }

  leveldb::Status Close() override {
    const leveldb::Status synced = Sync();
    const os::MutexLock lock(log_->mutex);
    log_->file.reset();
    return synced;
  }

 private:
  WalGroup& group_;
  const std::shared_ptr<Log> log_;
};

std::unique_ptr<leveldb::WritableFile> WalGroup::add(std::unique_ptr<leveldb::WritableFile> log) {
  auto shared = std::make_shared<Log>(std::move(log));
  const os::MutexLock lock(mutex_);
  logs_.push_back(shared);
  return std::make_unique<File>(*this, std::move(shared));
}

leveldb::Status WalGroup::sync(Log& log) {
  const os::MutexLock writing(log.mutex);
  const leveldb::Status status = std::exchange(log.unsynced, false) ? log.file->Sync() : leveldb::Status::OK();
  const os::MutexLock lock(mutex_);
  if (failure_.ok()) failure_ = status;
  return failure_;
}

leveldb::Status WalGroup::sync() {
  std::vector<std::shared_ptr<Log>> logs;
  {
    const os::MutexLock lock(mutex_);
    logs = logs_;
  }
  for (const auto& log : logs) (void)sync(*log);
  return failure();
}

leveldb::Status WalGroup::failure() const {
  const os::MutexLock lock(mutex_);
  return failure_;
}

}  // namespace stator::storage
