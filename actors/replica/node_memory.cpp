// Creates the budgets, and divides the caches among the replicas.
#include "actors/replica/node_memory.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace stator::actors {

NodeMemory::NodeMemory(const MemoryShares& planned)
    : shares(planned),
      requests(std::make_shared<os::MemoryBudget>(shares.requests)),
      link(std::make_shared<os::MemoryBudget>(shares.link)),
      writes(std::make_shared<os::MemoryQueue>(shares.writes)),
      replication(std::make_shared<os::MemoryQueue>(shares.replication)),
      catch_up(std::make_shared<os::MemoryQueue>(shares.catch_up)),
      log_cache(std::make_shared<os::MemoryQueue>(shares.log_cache)),
      retries(std::make_shared<os::MemoryQueue>(shares.retries)),
      indexes(std::make_shared<os::MemoryQueue>(shares.indexes)),
      regions(std::make_shared<os::MemoryQueue>(shares.regions)),
      background(std::make_shared<os::FairBudget>(shares.background + shares.vectors)),
      rows(requests) {}

// The third quarter of the share is kept for tables with few locks, so that one table cannot stop the others' transactions.
bool NodeMemory::has_room_for_locks(model::TableId table) const {
  const uint64_t total = lock_bytes_.load(std::memory_order_relaxed);
  if (total < shares.requests / 2) return true;
  const os::MutexLock lock(mutex_);
  const auto own = table_lock_bytes_.find(table);
  return total < shares.requests / 4 * 3 && (own == table_lock_bytes_.end() || own->second < shares.requests / 16);
}

void NodeMemory::count_locks(model::TableId table, uint64_t before, uint64_t after) {
  lock_bytes_ += after - before;
  const os::MutexLock lock(mutex_);
  uint64_t& bytes = table_lock_bytes_[table];
  bytes += after - before;
  if (bytes == 0) table_lock_bytes_.erase(table);
}

void NodeMemory::set_vector_bytes(uint64_t used) const {
  background->set_capacity(shares.background + shares.vectors - std::min(used, shares.vectors));
}

// The parts change by halves, so idle replicas are woken only when their number has doubled.
uint64_t NodeMemory::add_replica(std::function<void()> trim) {
  std::vector<std::function<void()>> to_trim;
  os::MutexLock lock(mutex_);
  if (replicas_.size() == size_t{1} << halvings_) {
    ++halvings_;
    for (const auto& replica : replicas_) to_trim.push_back(replica.second);
  }
  const uint64_t number = ++last_number_;
  replicas_.emplace(number, std::move(trim));
  lock.unlock();
  for (const auto& other : to_trim) other();
  return number;
}

// The margin keeps a table that is created and deleted again and again from waking all replicas each time.
void NodeMemory::remove_replica(uint64_t number) {
  const os::MutexLock lock(mutex_);
  replicas_.erase(number);
  if (halvings_ != 0 && 3 * replicas_.size() <= size_t{1} << halvings_) --halvings_;
}

}  // namespace stator::actors
