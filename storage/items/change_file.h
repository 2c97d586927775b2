// ChangeFileReader: walks the entries of one file of a change log (change_log.h). It checks each, and goes on behind damaged
// bytes, so that damage costs only the entries that it hits. One thread; blocks on the disk.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/log/log_entry.h"
#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

class ChangeFileReader {
 public:
  struct Entry {
    std::string_view bytes;  // valid until the next call
    cluster::EntryPlace place;
    uint64_t offset = 0;
    bool follows_damage = false;
  };

  // Reads the bytes from `offset` up to `size`. Entries must be the partition's, with rising indexes from `first` on.
  ChangeFileReader(FileSystem& files, std::string path, model::PartitionId partition, raft::Index first, uint64_t offset,
                   uint64_t size)
      : files_(files), path_(std::move(path)), partition_(partition), next_index_(first), offset_(offset), size_(size) {}

  // Nothing at the end. A file that is missing or that the disk cannot read ends there too, so the caller has to know its last
  // entry. Errors are those that may pass, such as a lack of descriptors.
  Result<std::optional<Entry>> next();

 private:
  // Fewer bytes if the file ends before.
  Result<std::string_view> bytes_at(uint64_t offset, size_t size);
  // Nothing if no intact entry begins there.
  Result<std::optional<Entry>> entry_at(uint64_t offset);

  FileSystem& files_;
  const std::string path_;
  const model::PartitionId partition_;
  raft::Index next_index_;
  uint64_t offset_;
  uint64_t size_;
  uint64_t claimed_size_ = 0;  // by the header that entry_at() saw last
  std::unique_ptr<leveldb::RandomAccessFile> file_;
  std::string scratch_;
  std::string_view piece_;
  uint64_t piece_offset_ = 0;
};

}  // namespace stator::storage
