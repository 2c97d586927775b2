// Preloaded into a server, this shrinks LevelDB's buffers and caches, so that a store of a few megabytes behaves like one that is
// far larger than memory. No setting could do that, since the server keeps at least 500 tables open.
#include <dlfcn.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>

#include "leveldb/cache.h"
#include "leveldb/db.h"
#include "leveldb/options.h"

namespace {

constexpr size_t kWriteBufferBytes = size_t{64} * 1024;  // the least that LevelDB accepts
constexpr size_t kBlockCacheBytes = size_t{128} * 1024;

// LevelDB's own definition of a function that this library replaces.
template <typename Function>
Function* original_of(Function* replacement) {
  Dl_info symbol{};
  void* original = dladdr(reinterpret_cast<void*>(replacement), &symbol) != 0 ? dlsym(RTLD_NEXT, symbol.dli_sname) : nullptr;
  if (original == nullptr) std::abort();
  return reinterpret_cast<Function*>(original);
}

// Makes every second table look larger than any memory, so that the server's own cache of tables evicts all that it has.
class CrowdedCache final : public leveldb::Cache {
 public:
  explicit CrowdedCache(leveldb::Cache* cache) : cache_(cache) {}

  Handle* Insert(const leveldb::Slice& key, void* value, size_t charge, void (*deleter)(const leveldb::Slice&, void*)) override {
    return cache_->Insert(key, value, ++inserts_ % 2 == 0 ? size_t{1} << 40U : charge, deleter);
  }
  Handle* Lookup(const leveldb::Slice& key) override { return cache_->Lookup(key); }
  void Release(Handle* handle) override { cache_->Release(handle); }
  void* Value(Handle* handle) override { return cache_->Value(handle); }
  void Erase(const leveldb::Slice& key) override { cache_->Erase(key); }
  uint64_t NewId() override { return cache_->NewId(); }
  [[nodiscard]] size_t TotalCharge() const override { return cache_->TotalCharge(); }

 private:
  const std::unique_ptr<leveldb::Cache> cache_;
  std::atomic<uint64_t> inserts_{0};
};

// For the database that this thread is opening.
thread_local std::unique_ptr<leveldb::Cache> t_table_cache;

}  // namespace

// The capacity of a block cache is in bytes, and that of a table cache is a much smaller number of files.
leveldb::Cache* leveldb::NewLRUCache(size_t capacity) {
  if (capacity >= kBlockCacheBytes) return original_of(&NewLRUCache)(kBlockCacheBytes);
  return t_table_cache ? t_table_cache.release() : original_of(&NewLRUCache)(0);
}

leveldb::Status leveldb::DB::Open(const Options& options, const std::string& name, DB** dbptr) {
  Options small = options;
  small.write_buffer_size = kWriteBufferBytes;
  // The server returns its own cache of tables from the next call (storage/engine/internals/table_cache.h), and passes later
  // calls on to here.
  t_table_cache = std::make_unique<CrowdedCache>(NewLRUCache(0));
  return original_of(&Open)(small, name, dbptr);
}
