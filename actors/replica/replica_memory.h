// ReplicaMemory: one partition's replica in the budgets of its node. It counts what the replica holds, and makes it evict what
// exceeds its part of the caches. Belongs to the replica's driver.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "actors/replica/node_memory.h"
#include "actors/replica/replica_input.h"
#include "cluster/replica/replica.h"

namespace stator::actors {

class ReplicaMemory {
 public:
  // `replica` has an ItemMachine, and outlives this.
  ReplicaMemory(std::shared_ptr<NodeMemory> node, cluster::Replica& replica, std::shared_ptr<ReplicaMailbox> mailbox);
  ReplicaMemory(const ReplicaMemory&) = delete;
  ReplicaMemory& operator=(const ReplicaMemory&) = delete;
  ~ReplicaMemory();

  // Counts what the replica has evaluated and not applied, and returns its bytes.
  uint64_t count_writes();
  // A partition whose followers store nothing must leave room for the others.
  bool has_half_of_writes() const { return writes_.bytes() > node_->shares.writes / 2; }
  // Keeps the lease of entries that were read from the log until those up to `last` are applied and acknowledged.
  void hold_log_read(os::MemoryLeasePtr lease, raft::Index last);
  // With `keeps_requests`, only the replica's own bound applies to its remembered requests.
  void end_turn(bool keeps_requests);

 private:
  struct LogRead {
    os::MemoryLeasePtr lease;
    raft::Index last = 0;
    std::chrono::steady_clock::time_point expires;
  };
  void count_locks(uint64_t bytes);
  void release_log_reads();

  const std::shared_ptr<NodeMemory> node_;
  cluster::Replica& replica_;
  const uint64_t number_;
  os::MemoryLease writes_{node_->writes};
  os::MemoryLease replication_{node_->replication};
  os::MemoryLease log_cache_{node_->log_cache};
  os::MemoryLease retries_{node_->retries};
  os::MemoryCharge locks_{node_->requests};
  model::TableId table_;  // for which locks_ is counted
  std::vector<LogRead> log_reads_;
};

}  // namespace stator::actors
