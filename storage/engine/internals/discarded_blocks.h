// DiscardedBlocks: the blocks of one LevelDB's table files that its compactions take for empty ones. A compaction thus drops
// their rows without reading them, whatever snapshots are open. Other reads may or may not find those rows until then. Nothing is
// stored, so a restart undoes it.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "os/mutex.h"
#include "storage/engine/engine.h"
#include "storage/engine/open_snapshots.h"

namespace stator::storage {

// A whole table file, or consecutive blocks of rows in one.
struct TablePart {
  std::string path;
  uint64_t table_bytes = 0;  // as the MANIFEST names them
  std::string first;         // The part has no keys before `first` or after `last`.
  std::string last;
  uint64_t begin = 0;  // offsets in the file; `end` is not included
  uint64_t end = 0;
};

// Returns the blocks of `table` that have only keys of `range`, or nothing if there are none or the file cannot be read. Unless
// the whole table is in the range, this reads the blocks at the two ends of the range.
std::optional<TablePart> find_table_part(leveldb::Env& files, const Engine::Table& table, const StoredRange& range);

// Thread-safe.
class DiscardedBlocks {
 public:
  // Does nothing if a compaction has removed the file since it was listed.
  void add(leveldb::Env& files, const TablePart& part);
  // Call this after the file has been removed.
  void forget(const std::string& path);

  [[nodiscard]] bool has_blocks_of(const std::string& path) const;
  [[nodiscard]] uint64_t bytes() const { return bytes_; }
  // If the block or the footer at `offset` is discarded, fills `contents` with an empty one and returns true.
  bool read(const std::string& path, uint64_t offset, std::span<char> contents) const;

 private:
  struct File {
    uint64_t table_bytes = 0;
    std::map<uint64_t, uint64_t> spans;  // from the first offset to the end; they do not overlap
  };

  mutable os::Mutex mutex_;
  std::map<std::string, File> files_ GUARDED_BY(mutex_);
  std::atomic<uint64_t> bytes_{0};  // of all spans; it changes under the lock
};

}  // namespace stator::storage
