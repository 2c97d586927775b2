// NodeMemory: the budgets that all partitions, peers and requests of a node draw on, one for each share. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "actors/replica/row_memory.h"
#include "actors/runtime/memory_shares.h"
#include "os/memory_queue.h"

namespace stator::actors {

class NodeMemory {
 public:
  using Budget = std::shared_ptr<os::MemoryBudget>;
  using Queue = std::shared_ptr<os::MemoryQueue>;
  explicit NodeMemory(const MemoryShares& planned = {});

  // The replicas divide each cache equally, so that none has to evict another's entries. `trim` is called, on any thread, when
  // the parts have become smaller. Returns the number for remove_replica().
  uint64_t add_replica(std::function<void()> trim);
  void remove_replica(uint64_t number);
  uint64_t part_of(uint64_t share) const { return share >> halvings_.load(std::memory_order_relaxed); }

  // Locks cannot be evicted, and must leave room for the requests that end them.
  bool has_room_for_locks() const { return lock_bytes.load(std::memory_order_relaxed) < shares.requests / 2; }

  const MemoryShares shares;
  const Budget requests, link;
  const Queue writes, replication, catch_up, log_cache, retries, indexes, regions;
  const RowMemory rows;                 // a part of `requests`
  std::atomic<uint64_t> lock_bytes{0};  // likewise

 private:
  os::Mutex mutex_;
  std::map<uint64_t, std::function<void()>> replicas_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  std::atomic<unsigned> halvings_{0};
};

}  // namespace stator::actors
