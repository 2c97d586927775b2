// A log's file is shared by its handle and the queued steps. Whoever has called finish() may use it.
#include "storage/files/log_switch.h"

#include <utility>

namespace stator::storage {

class LogSwitch::Log final : public leveldb::WritableFile {
 public:
  Log(LogSwitch& owner, std::shared_ptr<File> file) : owner_(owner), file_(std::move(file)) {}
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;
  ~Log() override {
    owner_.add([file = std::move(file_)] {
      file->reset();
      return leveldb::Status::OK();
    });
  }

  leveldb::Status Append(const leveldb::Slice& data) override {
    const leveldb::Status created = owner_.finish();
    return created.ok() ? (*file_)->Append(data) : created;
  }
  leveldb::Status Flush() override { return call(&WritableFile::Flush); }
  leveldb::Status Sync() override { return call(&WritableFile::Sync); }
  // The file syncs and closes when it is destroyed, and latches a failure (env.h).
  leveldb::Status Close() override { return leveldb::Status::OK(); }

 private:
  leveldb::Status call(leveldb::Status (WritableFile::*function)()) {
    const leveldb::Status created = owner_.finish();
    return created.ok() ? std::invoke(function, **file_) : created;
  }

  LogSwitch& owner_;
  std::shared_ptr<File> file_;
};

LogSwitch::File LogSwitch::begin(Create create) {
  auto file = std::make_shared<File>();
  add([file, create = std::move(create)] { return create(*file); });
  return std::make_unique<Log>(*this, std::move(file));
}

leveldb::Status LogSwitch::finish() {
  const os::MutexLock lock(running_);
  while (const Step step = take()) {
    if (leveldb::Status status = step(); failure_.ok()) failure_ = std::move(status);
  }
  return failure_;
}

void LogSwitch::add(Step step) {
  const os::MutexLock lock(mutex_);
  steps_.push_back(std::move(step));
}

LogSwitch::Step LogSwitch::take() {
  const os::MutexLock lock(mutex_);
  if (steps_.empty()) return nullptr;
  Step step = std::move(steps_.front());
  steps_.pop_front();
  return step;
}

}  // namespace stator::storage
