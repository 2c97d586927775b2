// The mark of how many records of the Raft log's open segment were synced. Without it, a segment that has lost its end would pass
// for one whose last write was torn.
//
// The mark is a small file that is overwritten after each sync, and never synced itself, since that would double the cost of a
// write. So it is exact after the process was killed, and may be older after a power loss. One that is missing, damaged or of
// another segment says nothing. Blocks on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "storage/files/env.h"

namespace stator::storage {

// Keeps the file open if the file system allows it, because every write waits for its mark. One thread at a time.
class SyncedMarkWriter {
 public:
  // `files` outlives this. With an empty `path` nothing is written.
  SyncedMarkWriter(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  // Errors are ignored, since an older mark is still true.
  void write(uint64_t salt, uint32_t records);

 private:
  FileSystem& files_;
  const std::string path_;
  std::unique_ptr<leveldb::WritableFile> file_;  // null, or positioned at its start
};

// So many records of the segment with this salt were synced, at least.
uint32_t read_synced_mark(FileSystem& files, const std::string& path, uint64_t salt);

}  // namespace stator::storage
