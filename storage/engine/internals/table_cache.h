// TableCache: the open table files of all stripes, limited by the memory that their indexes and filters take.
//
// LevelDB's own cache of tables belongs to one database, counts files instead of bytes, and cannot change its size. No option
// replaces it. But LevelDB creates it by calling leveldb::NewLRUCache(), which this program defines too. Where the linker does
// not allow that, as with a static LevelDB, each database keeps its own cache of EngineOptions::open_files_max tables.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <utility>

#include "os/mutex.h"

namespace stator::storage {

// Thread-safe.
class TableCache {
 public:
  // `tables_max` is the number of file descriptors that the tables may use.
  TableCache(uint64_t bytes, size_t tables_max) : own_bytes_(bytes), tables_max_(tables_max), bytes_max_(bytes) {}

  // The LevelDB that `open` opens on this thread keeps its tables here. It must be closed before this cache is destroyed.
  void open_database(const std::function<void()>& open);
  // Sets how much memory the cache may use in addition to its own. Tables are closed at once if it has to shrink.
  void set_borrowed_bytes(uint64_t bytes);

  // How many open databases use this cache. One that has been opened here and is not counted has a cache of its own.
  [[nodiscard]] size_t databases() const { return databases_; }
  [[nodiscard]] uint64_t bytes() const { return bytes_; }
  [[nodiscard]] uint64_t bytes_max() const { return bytes_max_; }
  [[nodiscard]] size_t tables() const { return tables_; }
  [[nodiscard]] size_t tables_max() const { return tables_max_; }

 private:
  class View;
  struct Entry;
  using Key = std::pair<const View*, uint64_t>;  // the database and the number of the file
  struct Shard {
    os::Mutex mutex;
    std::list<Entry*> by_use GUARDED_BY(mutex);  // the least recently used first
    std::map<Key, std::list<Entry*>::iterator> by_key GUARDED_BY(mutex);
  };

  Shard& shard_of(const Key& key) { return shards_[key.second % shards_.size()]; }
  Entry* find(const Key& key);
  void insert(Entry* entry);
  void remove(Shard& shard, std::list<Entry*>::iterator place) REQUIRES(shard.mutex);
  void erase(const Key& key);
  void erase_all_of(const View* database);
  void shrink();

  const uint64_t own_bytes_;
  const size_t tables_max_;
  std::atomic<uint64_t> bytes_max_;
  std::atomic<uint64_t> bytes_{0};
  std::atomic<size_t> tables_{0};
  std::atomic<size_t> databases_{0};
  std::atomic<size_t> next_to_shrink_{0};
  std::array<Shard, 16> shards_;
};

}  // namespace stator::storage
