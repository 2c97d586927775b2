// The cache of open tables, and the function through which LevelDB gets it (table_cache.h).
#include "storage/engine/internals/table_cache.h"

#include <dlfcn.h>

#include <cstring>
#include <memory>

#include "leveldb/cache.h"
#include "model/assert.h"
#include "storage/files/env.h"

namespace stator::storage {
namespace {

// What an open table takes besides its index and filter, in this process and in the kernel.
constexpr uint64_t kOpenTableOverhead = 2048;

// What the next call of leveldb::NewLRUCache() on this thread returns.
thread_local std::unique_ptr<leveldb::Cache> t_next_cache;

}  // namespace

// A table that is in use stays open after it has left the cache.
struct TableCache::Entry : leveldb::Cache::Handle {
  using Deleter = void (*)(const leveldb::Slice& key, void* value);
  Entry(Key entry_key, void* open_table, Deleter close_table, uint64_t memory_bytes)
      : key(std::move(entry_key)), table(open_table), deleter(close_table), bytes(memory_bytes) {}

  void release() {
    if (users.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    deleter({reinterpret_cast<const char*>(&key.second), sizeof key.second}, table);
    delete this;
  }

  const Key key;
  void* const table;
  const Deleter deleter;
  const uint64_t bytes;
  std::atomic<uint32_t> users{2};  // the cache, and the reader that opened it
};

// The cache as one database sees it.
class TableCache::View final : public leveldb::Cache {
 public:
  explicit View(TableCache& cache) : cache_(cache) { ++cache_.databases_; }
  ~View() override {
    cache_.erase_all_of(this);
    --cache_.databases_;
  }

  // LevelDB inserts a table right after it has opened it, on the same thread.
  Handle* Insert(const leveldb::Slice& key, void* value, size_t charge, Entry::Deleter deleter) override {
    auto* entry = new Entry(key_of(key), value, deleter, charge + kOpenTableOverhead + take_bytes_of_opened_table());
    cache_.insert(entry);
    return entry;
  }
  Handle* Lookup(const leveldb::Slice& key) override { return cache_.find(key_of(key)); }
  void Release(Handle* handle) override { static_cast<Entry*>(handle)->release(); }
  void* Value(Handle* handle) override { return static_cast<Entry*>(handle)->table; }
  void Erase(const leveldb::Slice& key) override { cache_.erase(key_of(key)); }
  // LevelDB calls these two only for its cache of blocks.
  uint64_t NewId() override { return 0; }
  [[nodiscard]] size_t TotalCharge() const override { return cache_.bytes(); }

 private:
  [[nodiscard]] Key key_of(const leveldb::Slice& key) const {
    uint64_t number = 0;
    STATOR_ASSERT(key.size() == sizeof number, "LevelDB names a table by the number of its file");
    std::memcpy(&number, key.data(), sizeof number);
    return {this, number};
  }

  TableCache& cache_;
};

void TableCache::open_database(const std::function<void()>& open) {
  t_next_cache = std::make_unique<View>(*this);
  open();
  t_next_cache.reset();
}

void TableCache::set_borrowed_bytes(uint64_t bytes) {
  bytes_max_ = own_bytes_ + bytes;
  shrink();
}

TableCache::Entry* TableCache::find(const Key& key) {
  Shard& shard = shard_of(key);
  const os::MutexLock lock(shard.mutex);
  const auto found = shard.by_key.find(key);
  if (found == shard.by_key.end()) return nullptr;
  shard.by_use.splice(shard.by_use.end(), shard.by_use, found->second);
  Entry* entry = *found->second;
  entry->users.fetch_add(1, std::memory_order_relaxed);
  return entry;
}

void TableCache::insert(Entry* entry) {
  Shard& shard = shard_of(entry->key);
  {
    const os::MutexLock lock(shard.mutex);
    if (shard.by_key.contains(entry->key)) {  // Another reader has opened the same table meanwhile.
      --entry->users;
      return;
    }
    shard.by_key.emplace(entry->key, shard.by_use.insert(shard.by_use.end(), entry));
    bytes_ += entry->bytes;
    ++tables_;
  }
  shrink();
}

// The table is closed under the shard's lock. Otherwise its database could be closed first, while another one shrinks the cache.
void TableCache::remove(Shard& shard, std::list<Entry*>::iterator place) {
  Entry* entry = *place;
  shard.by_key.erase(entry->key);
  shard.by_use.erase(place);
  bytes_ -= entry->bytes;
  --tables_;
  entry->release();
}

void TableCache::erase(const Key& key) {
  Shard& shard = shard_of(key);
  const os::MutexLock lock(shard.mutex);
  if (const auto found = shard.by_key.find(key); found != shard.by_key.end()) remove(shard, found->second);
}

void TableCache::erase_all_of(const View* database) {
  for (Shard& shard : shards_) {
    const os::MutexLock lock(shard.mutex);
    for (auto next = shard.by_use.begin(); next != shard.by_use.end();) {
      const auto place = next++;
      if ((*place)->key.first == database) remove(shard, place);
    }
  }
}

void TableCache::shrink() {
  while (bytes_ > bytes_max_ || tables_ > tables_max_) {
    Shard& shard = shards_[next_to_shrink_++ % shards_.size()];
    const os::MutexLock lock(shard.mutex);
    if (!shard.by_use.empty()) remove(shard, shard.by_use.begin());
  }
}

}  // namespace stator::storage

// It is weak so that the definition in a static LevelDB can take its place.
[[gnu::weak]] leveldb::Cache* leveldb::NewLRUCache(size_t capacity) {
  if (stator::storage::t_next_cache) return stator::storage::t_next_cache.release();
  void* const original = dlsym(RTLD_NEXT, "_ZN7leveldb11NewLRUCacheEm");
  STATOR_ASSERT(original != nullptr, "the shared library of LevelDB defines NewLRUCache");
  return reinterpret_cast<Cache* (*)(size_t)>(original)(capacity);
}
