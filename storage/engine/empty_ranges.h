// EmptyRanges: ranges of keys in which a scan of one database found no row, but many dead entries: deletions and old versions.
// Later scans seek past them. So reading the head of a queue does not cost more with each item that was deleted there.
//
// Invariant: a range has had no row from the version at which it was added until now. Every write passes through here first and
// cuts the keys that it puts out of the ranges. Forgetting a range is always correct. They are only kept in memory.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "leveldb/write_batch.h"
#include "os/mutex.h"

namespace stator::storage {

// Thread-safe, with one write at a time.
class EmptyRanges {
 public:
  // A seek costs about as much as passing over so many entries.
  static constexpr uint64_t kEntriesPerSeek = 16;
  static constexpr size_t kBytesMax = 256 * 1024;

  // Grows at the beginning and at the end of each write. A reader asks for it just before it takes its snapshot.
  uint64_t version() const { return version_; }
  void begin_write(const leveldb::WriteBatch& batch);
  void end_write(bool succeeded);

  // A snapshot of `version` has no row in [from, to), but so many dead entries. Ignored if a write may have come since.
  void add(std::string_view from, std::string_view to, uint64_t dead_entries, uint64_t version);

  struct Skip {
    bool moved = false;
    std::optional<std::string> next_range;  // where the scan would enter it
  };
  // Moves `key` to the end of the ranges at it that hold for a snapshot of `version`.
  Skip skip(std::string& key, uint64_t version);
  // Moves `key` to the beginning of the ranges just before it.
  Skip skip_backward(std::string& key, uint64_t version);

  void clear();
  size_t bytes() const { return bytes_; }

 private:
  struct Range {
    std::string to;
    uint64_t since = 0;
    uint64_t dead_entries = 0;  // an estimate, which decides what is worth keeping
  };
  using Ranges = std::map<std::string, Range, std::less<>>;  // by their first key; they do not overlap
  class WriteHandler;

  static size_t bytes_of(const Ranges::value_type& range);
  Ranges::iterator containing(std::string_view key) REQUIRES(mutex_);
  void insert(std::string from, Range range) REQUIRES(mutex_);
  Ranges::node_type extract(Ranges::iterator range) REQUIRES(mutex_);
  void join_with_following(Ranges::iterator range) REQUIRES(mutex_);
  void cut_out(std::string_view key) REQUIRES(mutex_);
  void note_deletion(std::string_view key) REQUIRES(mutex_);
  void enforce_bound() REQUIRES(mutex_);

  os::Mutex mutex_;
  Ranges ranges_ GUARDED_BY(mutex_);
  // Both change only under the mutex.
  std::atomic<uint64_t> version_{0};  // odd during a write
  std::atomic<size_t> bytes_{0};
};

}  // namespace stator::storage
