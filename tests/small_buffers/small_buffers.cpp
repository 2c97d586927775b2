// Preloaded into a server, this shrinks LevelDB's buffers and caches, so that a store of a few megabytes behaves like one that is
// far larger than memory. No setting could do that, since LevelDB keeps at least 64 tables of each database open.
#include <dlfcn.h>

#include <cstddef>
#include <cstdlib>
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

}  // namespace

// The capacity of a block cache is in bytes, and that of a table cache is a much smaller number of files. With a capacity of 0, a
// table is open only while it is in use.
leveldb::Cache* leveldb::NewLRUCache(size_t capacity) {
  return original_of(&NewLRUCache)(capacity >= kBlockCacheBytes ? kBlockCacheBytes : 0);
}

leveldb::Status leveldb::DB::Open(const Options& options, const std::string& name, DB** dbptr) {
  Options small = options;
  small.write_buffer_size = kWriteBufferBytes;
  // The server returns its own cache of tables from the next call (storage/engine/table_cache.h), and passes later calls on to
  // here.
  delete NewLRUCache(0);
  return original_of(&Open)(small, name, dbptr);
}
