// StagedFiles: a file system that holds all changes in memory until commit(), and passes everything to the disk from then on.
//
// Opening a store cuts logs, replays them and removes leftovers, long before it is known that all its parts agree. On top of
// this, a start that is refused at any point has changed nothing, and an offline tool can read a folder without touching it.
// commit() repeats the changes on the disk in their order, with their syncs, so a crash during it leaves a state that a crash
// during the open itself could have left. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "os/mutex.h"
#include "storage/files/env.h"

namespace stator::storage {

class StagedFiles final : public FileSystem {
 public:
  // `disk` outlives this, and this outlives the files that it opens.
  explicit StagedFiles(FileSystem& disk) : FileSystem(&disk), disk_(disk) {}
  StagedFiles(const StagedFiles&) = delete;
  StagedFiles& operator=(const StagedFiles&) = delete;
  ~StagedFiles() override;

  // Files that are open stay usable. A repeated call returns the same; after an error all syncs fail with it.
  leveldb::Status commit();
  // From now on large tables and large temporary files wait on the disk, under temporary names, instead of in memory. They are
  // deleted if there is no commit, and by the next start after a crash.
  void spill_large_files() { spills_ = true; }
  // Bounds the memory: commits by itself once so many more bytes have been written.
  void commit_after(uint64_t bytes);

  leveldb::Status sync_directory(const std::string& directory) override;
  leveldb::Status write_zeros(const std::string& name, uint64_t offset, size_t bytes) override;
  leveldb::Status truncate(const std::string& name, uint64_t size) override;
  void write_back(const std::string& name, uint64_t offset, uint64_t bytes, bool wait) override;
  [[nodiscard]] bool can_overwrite() const override { return committed_ && disk_.can_overwrite(); }
  [[nodiscard]] bool is_staging() const override { return !committed_; }
  leveldb::Status overwrite_file(const std::string& name, leveldb::WritableFile** file) override;
  [[nodiscard]] uint64_t free_bytes(const std::string& directory) const override { return disk_.free_bytes(directory); }

  leveldb::Status NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  // Before commit(), a file of the disk can only be synced through this, not extended.
  leveldb::Status NewAppendableFile(const std::string& name, leveldb::WritableFile** file) override;
  bool FileExists(const std::string& name) override;
  leveldb::Status GetChildren(const std::string& directory, std::vector<std::string>* names) override;
  leveldb::Status GetFileSize(const std::string& name, uint64_t* size) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status CreateDir(const std::string& name) override;
  leveldb::Status RemoveDir(const std::string& name) override;
  // Locks are taken on the disk at once.
  leveldb::Status LockFile(const std::string& name, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;

 private:
  struct File;
  class StagingLock;
  class Writer;
  class Reader;
  class InOrder;
  // What a name stands for. It is absent if no member is set.
  struct Entry {
    std::shared_ptr<File> file;
    std::string disk_name;
    bool folder = false;
  };
  using Change = std::function<leveldb::Status()>;

  Entry find(const std::string& name) REQUIRES(mutex_);
  leveldb::Status remove(const std::string& name, Change change) REQUIRES(mutex_);
  leveldb::Status commit_locked() REQUIRES(mutex_);
  leveldb::Status spill(File& file) REQUIRES(mutex_);
  leveldb::Status open_reader(File& file) REQUIRES(mutex_);

  FileSystem& disk_;
  leveldb::FileLock unused_lock_;  // stands for the locks in folders that the disk does not have yet
  std::atomic<bool> committed_{false};
  std::atomic<bool> spills_{false};
  os::Mutex mutex_;  // also protects all files until they are committed
  std::map<std::string, Entry> entries_ GUARDED_BY(mutex_);
  std::vector<Change> changes_ GUARDED_BY(mutex_);
  std::vector<std::string> spilled_ GUARDED_BY(mutex_);
  uint64_t bytes_left_ GUARDED_BY(mutex_) = UINT64_MAX;
  leveldb::Status failure_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
