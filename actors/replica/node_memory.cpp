// Creates the budgets, and divides the caches among the replicas.
#include "actors/replica/node_memory.h"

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
      rows(requests) {}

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
