// ReadScope: what the calling thread does when a block of a table file is not in the page cache. LevelDB passes nothing from its
// caller to its files, so this is a state of the thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "leveldb/env.h"

namespace stator::storage {

// A thread that can let another one run in its place while it waits for the disk (storage/engine/reader_pool.h). It belongs to
// the thread that constructs it.
class DiskWaiter {
 public:
  virtual ~DiskWaiter();
  DiskWaiter(const DiskWaiter&) = delete;
  DiskWaiter& operator=(const DiskWaiter&) = delete;

  // Null on other threads.
  static DiskWaiter* current();
  // `held_bytes` is the memory that the job keeps meanwhile. A `required` wait gives way even beyond the bounds.
  virtual void begin_wait(uint64_t held_bytes, bool required) = 0;
  // Blocks until the thread may run again, which does not depend on any other job's progress.
  virtual void end_wait() = 0;
  // Reports memory that the calling thread's job has used for rows.
  static void count_allocated(uint64_t bytes);

 protected:
  DiskWaiter();

  uint64_t allocated_bytes_ = 0;
};

enum class OnCacheMiss : uint8_t {
  kBlock,  // as outside any scope
  kYield,  // tells the thread's DiskWaiter. Under a lock that is safe but slow, since the jobs in its place may need the lock
  kFail,   // only for gets: an iterator would skip the block and go on
};

// Scopes may be nested, and the innermost counts.
class ReadScope {
 public:
  explicit ReadScope(OnCacheMiss on_miss, uint64_t held_bytes = 0);
  ~ReadScope();
  ReadScope(const ReadScope&) = delete;
  ReadScope& operator=(const ReadScope&) = delete;

  void set_held_bytes(uint64_t bytes) { held_bytes_ = bytes; }
  // Whether a read in the innermost scope has failed because of kFail. Then the result of the get means nothing.
  static bool has_missed();

  // For LevelDB's Env: reads a block by the rule of the scope.
  static leveldb::Status read(const leveldb::RandomAccessFile& table, uint64_t offset, size_t size, leveldb::Slice* result,
                              char* scratch);
  // Fails under kFail, because LevelDB would keep a table open without its filter if it could not read that.
  static leveldb::Status before_opening_table();

  // For the file at the bottom: whether this read must not wait. If it would have to, it returns fail_probe().
  static bool take_probe();
  static leveldb::Status fail_probe();

 private:
  enum class Probe : uint8_t { kNone, kWanted, kFailed };

  ReadScope* const outer_;
  const OnCacheMiss on_miss_;
  uint64_t held_bytes_;
  Probe probe_ = Probe::kNone;
  bool missed_ = false;
};

}  // namespace stator::storage
