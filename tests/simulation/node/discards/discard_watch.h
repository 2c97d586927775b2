// DiscardWatch: a view of a host's disk that notices discarded table files (storage/engine/internals/table_discard.h). Those are
// the only large ones that a compaction deletes without having read them, provided that the store has no block cache.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "tests/simulation/node/disk.h"

namespace stator::simulated {

class DiscardWatch final : public storage::FileSystem {
 public:
  // `disk` outlives this. `on_discard` is called right after each such deletion.
  DiscardWatch(Disk& disk, std::function<void()> on_discard)
      : FileSystem(&disk), disk_(disk), on_discard_(std::move(on_discard)) {}

  leveldb::Status NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) override {
    leveldb::Status status = disk_.NewRandomAccessFile(name, file);
    if (!status.ok() || !name.ends_with(".ldb")) return status;
    std::shared_ptr<uint64_t>& bytes = compacted_bytes_[name];
    if (!bytes) bytes = std::make_shared<uint64_t>(0);
    *file = new CountedTable(*file, bytes);
    return status;
  }

  leveldb::Status RemoveFile(const std::string& name) override {
    constexpr uint64_t kTableBytesMin = uint64_t{1} << 20U;
    const auto compacted = compacted_bytes_.extract(name);
    uint64_t size = 0;
    // Opening a table reads its index and its filter, which are far less than an eighth.
    const bool is_unread = compacted && disk_.GetFileSize(name, &size).ok() && *compacted.mapped() < size / 8;
    leveldb::Status status = disk_.RemoveFile(name);
    // Other threads delete the unread output of a compaction that a crash has interrupted.
    if (status.ok() && is_unread && size >= kTableBytesMin && storage::in_background_thread()) on_discard_();
    return status;
  }

  leveldb::Status sync_directory(const std::string& directory) override { return disk_.sync_directory(directory); }
  bool can_overwrite() const override { return disk_.can_overwrite(); }
  leveldb::Status overwrite_file(const std::string& name, leveldb::WritableFile** file) override {
    return disk_.overwrite_file(name, file);
  }

 private:
  class CountedTable final : public leveldb::RandomAccessFile {
   public:
    CountedTable(leveldb::RandomAccessFile* file, std::shared_ptr<uint64_t> bytes) : file_(file), bytes_(std::move(bytes)) {}
    leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
      if (storage::in_background_thread()) *bytes_ += size;
      return file_->Read(offset, size, result, scratch);
    }

   private:
    const std::unique_ptr<leveldb::RandomAccessFile> file_;
    const std::shared_ptr<uint64_t> bytes_;
  };

  Disk& disk_;
  const std::function<void()> on_discard_;
  std::map<std::string, std::shared_ptr<uint64_t>> compacted_bytes_;  // what compactions have read of each table
};

}  // namespace stator::simulated
