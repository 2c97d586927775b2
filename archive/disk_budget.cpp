// Claims on the budget, and files that make them as they grow.
#include "archive/disk_budget.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace stator::archive {
namespace {

constexpr uint64_t kGrowingFileClaimBytes = uint64_t{256} * 1024;

// A job's own writes ask the disk only once for each piece.
class BudgetedFile final : public leveldb::WritableFile {
 public:
  BudgetedFile(leveldb::WritableFile* file, std::string folder, DiskBudget& budget)
      : file_(file), folder_(std::move(folder)), budget_(budget) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    if (data.size() > bytes_left_) {
      claim_.reset();
      const uint64_t bytes = std::max<uint64_t>(data.size(), kGrowingFileClaimBytes);
      auto claim = budget_.claim(folder_, bytes);
      if (!claim.ok()) return leveldb::Status::IOError(std::strerror(ENOSPC), claim.error().what);
      claim_ = std::move(*claim);
      bytes_left_ = bytes;
    }
    bytes_left_ -= data.size();
    return file_->Append(data);
  }
  leveldb::Status Flush() override { return file_->Flush(); }
  leveldb::Status Sync() override { return file_->Sync(); }
  leveldb::Status Close() override { return file_->Close(); }

 private:
  const std::unique_ptr<leveldb::WritableFile> file_;
  const std::string folder_;
  DiskBudget& budget_;
  DiskBudget::Claim claim_;
  uint64_t bytes_left_ = 4096;  // an empty database is free, so a node that is short of space can still export to another disk
};

class BudgetedFiles final : public storage::FileSystem {
 public:
  BudgetedFiles(storage::FileSystem& files, std::shared_ptr<DiskBudget> budget)
      : FileSystem(&files), files_(files), budget_(std::move(budget)) {}

  leveldb::Status sync_directory(const std::string& directory) override { return files_.sync_directory(directory); }
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override {
    leveldb::Status status = files_.NewWritableFile(name, file);
    if (status.ok()) *file = new BudgetedFile(*file, storage::directory_of(name), *budget_);
    return status;
  }

 private:
  storage::FileSystem& files_;
  const std::shared_ptr<DiskBudget> budget_;
};

bool are_on_different_devices(const std::string& one, const std::string& other) {
  struct stat first{};
  struct stat second{};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 && first.st_dev != second.st_dev;
}

}  // namespace

Result<DiskBudget::Claim> DiskBudget::claim(const std::string& folder, uint64_t bytes) {
  if (are_on_different_devices(folder, data_folder_)) return Claim();
  {
    const os::MutexLock lock(mutex_);
    const uint64_t room = std::max(room_(), claimed_) - claimed_;
    if (bytes > room) {
      return Failure(storage::Error{storage::ErrorCode::kNoSpace,
                                    "The disk has " + std::to_string(room) + " bytes left for jobs above --disk-reserve, and " +
                                        "the next write needs " + std::to_string(bytes),
                                    folder});
    }
    claimed_ += bytes;
  }
  return Claim(nullptr, [this, bytes](void* /*unused*/) {
    const os::MutexLock lock(mutex_);
    claimed_ -= bytes;
  });
}

std::shared_ptr<storage::FileSystem> files_within_budget(storage::FileSystem& files, std::shared_ptr<DiskBudget> budget) {
  return std::make_shared<BudgetedFiles>(files, std::move(budget));
}

}  // namespace stator::archive
