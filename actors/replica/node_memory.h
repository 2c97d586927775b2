// NodeMemory: the budgets that all partitions, peers and requests of a node draw on, one for each share. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "actors/replica/row_memory.h"
#include "actors/runtime/memory_shares.h"
#include "model/ids.h"
#include "os/fair_budget.h"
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
  bool has_room_for_locks(model::TableId table) const;
  // The locks of one replica have changed their size.
  void count_locks(model::TableId table, uint64_t before, uint64_t after);

  // Lends to `background` what the vector caches do not use of their share.
  void set_vector_bytes(uint64_t used) const;

  const MemoryShares shares;
  const Budget requests, link;
  const Queue writes, replication, catch_up, log_cache, retries, indexes, regions;
  const std::shared_ptr<os::FairBudget> background;
  const RowMemory rows;  // a part of `requests`

 private:
  std::atomic<uint64_t> lock_bytes_{0};  // a part of `requests`
  mutable os::Mutex mutex_;
  std::map<model::TableId, uint64_t> table_lock_bytes_ GUARDED_BY(mutex_);
  std::map<uint64_t, std::function<void()>> replicas_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  std::atomic<unsigned> halvings_{0};
};

}  // namespace stator::actors
