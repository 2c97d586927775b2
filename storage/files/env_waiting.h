// WaitingDisk: the disk as a running server uses it. If another program takes the last byte, a write to the store waits for
// room instead of failing, because LevelDB accepts no write after one has failed. The rest of the node sees a disk that hangs.
// A failed sync is never repeated, since nobody knows what the file contains after it. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "storage/files/env.h"

namespace stator::storage {

class WaitingDisk final : public FileSystem {
 public:
  // Only files whose paths begin with `prefix` wait. `make_room` is called for about each second that a thread has waited.
  WaitingDisk(std::string prefix, std::function<void()> make_room);

  // It is off at first. Turning it off also ends the current waits with their errors.
  void set_waiting(bool waits) { waits_ = waits; }

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status overwrite_file(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status write_zeros(const std::string& name, uint64_t offset, size_t bytes) override;

  bool can_overwrite() const override { return true; }
  leveldb::Status sync_directory(const std::string& directory) override { return disk_->sync_directory(directory); }
  leveldb::Status truncate(const std::string& name, uint64_t size) override { return disk_->truncate(name, size); }
  void write_back(const std::string& name, uint64_t offset, uint64_t bytes, bool wait) override {
    disk_->write_back(name, offset, bytes, wait);
  }
  uint64_t free_bytes(const std::string& directory) const override { return disk_->free_bytes(directory); }

 private:
  WaitingDisk(std::unique_ptr<FileSystem> disk, std::string prefix, std::function<void()> make_room);
  // Pauses and returns true if a call on `name` that has failed with the current errno should be repeated.
  bool waits_for_room(const std::string& name) const;
  leveldb::Status open_file(const std::string& name, int flags, leveldb::WritableFile** file);

  const std::unique_ptr<FileSystem> disk_;
  const std::string prefix_;
  const std::function<void()> make_room_;
  std::atomic<bool> waits_{false};
};

}  // namespace stator::storage
