// A block is first read without waiting. The wait happens above the layers of files, because those hold locks while they read.
#include "storage/files/read_scope.h"

#include <utility>

#include "model/assert.h"

namespace stator::storage {
namespace {

constinit thread_local DiskWaiter* t_disk_waiter = nullptr;
constinit thread_local ReadScope* t_read_scope = nullptr;

leveldb::Status not_in_page_cache() { return leveldb::Status::IOError("the block is not in memory"); }

}  // namespace

DiskWaiter::DiskWaiter() {
  STATOR_ASSERT(t_disk_waiter == nullptr, "a thread belongs to one pool");
  t_disk_waiter = this;
}

DiskWaiter::~DiskWaiter() { t_disk_waiter = nullptr; }

DiskWaiter* DiskWaiter::current() { return t_disk_waiter; }

void DiskWaiter::count_allocated(uint64_t bytes) {
  if (t_disk_waiter != nullptr) t_disk_waiter->allocated_bytes_ += bytes;
}

ReadScope::ReadScope(OnCacheMiss on_miss, uint64_t held_bytes)
    : outer_(std::exchange(t_read_scope, this)),
      on_miss_(on_miss == OnCacheMiss::kYield && t_disk_waiter == nullptr ? OnCacheMiss::kBlock : on_miss),
      held_bytes_(held_bytes) {}

ReadScope::~ReadScope() { t_read_scope = outer_; }

bool ReadScope::has_missed() { return t_read_scope != nullptr && t_read_scope->missed_; }

leveldb::Status ReadScope::read(const leveldb::RandomAccessFile& table, uint64_t offset, size_t size, leveldb::Slice* result,
                                char* scratch) {
  ReadScope* scope = t_read_scope;
  if (scope == nullptr || scope->on_miss_ == OnCacheMiss::kBlock) return table.Read(offset, size, result, scratch);
  scope->probe_ = Probe::kWanted;
  leveldb::Status status = table.Read(offset, size, result, scratch);
  if (std::exchange(scope->probe_, Probe::kNone) != Probe::kFailed) return status;
  if (scope->on_miss_ == OnCacheMiss::kFail) {
    scope->missed_ = true;
    return not_in_page_cache();
  }
  t_disk_waiter->begin_wait(scope->held_bytes_ + size, /*required=*/false);
  status = table.Read(offset, size, result, scratch);
  t_disk_waiter->end_wait();
  return status;
}

leveldb::Status ReadScope::before_opening_table() {
  if (t_read_scope == nullptr || t_read_scope->on_miss_ != OnCacheMiss::kFail) return leveldb::Status::OK();
  t_read_scope->missed_ = true;
  return not_in_page_cache();
}

// Only the first read is a probe. Any others serve to reopen or to salvage the file, and must not fail for this reason.
bool ReadScope::take_probe() {
  if (t_read_scope == nullptr || t_read_scope->probe_ != Probe::kWanted) return false;
  t_read_scope->probe_ = Probe::kNone;
  return true;
}

leveldb::Status ReadScope::fail_probe() {
  STATOR_ASSERT(t_read_scope != nullptr, "a probe has a scope");
  t_read_scope->probe_ = Probe::kFailed;
  return not_in_page_cache();
}

}  // namespace stator::storage
