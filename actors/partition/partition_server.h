// PartitionServer: carries out what is asked of a partition, on this node's replica: for the router of this node and for
// those of others. Knows nothing of where partitions are led. Any thread; never blocks.
#pragma once

#include "actors/replica/disk_guard.h"
#include "actors/partition/key_insights.h"
#include "actors/partition/partition_call.h"
#include "actors/partition/partition_port.h"
#include "actors/partition/store_changes.h"
#include "actors/partition/strong_access.h"
#include "actors/partition/throttle.h"
#include "actors/replica/node_memory.h"
#include "cluster/transactions/locked_read.h"
#include "net/gateway/dispatcher.h"
#include "storage/items/item_store.h"

namespace stator::storage {
class VectorCaches;
}

namespace stator::actors {

struct SearchServices {
  size_t threads = 1;
  storage::VectorCaches* vectors = nullptr;
};

// What a consistent read needs from the router when it meets a lock.
struct LockServices {
  // As Transactions::step_for_read().
  std::function<void(const cluster::LockedRead::Step&, std::chrono::steady_clock::time_point deadline, net::Done)> send;
  std::function<RoutesPtr()> routes;
  std::function<void()> count_unresolved;
};

class PartitionServer {
 public:
  // All outlive this.
  PartitionServer(storage::ItemStore& items, DiskGuard& disk, Throttle& throttle, const KeyInsights& insights,
                  StreamServices streams, SearchServices searches);

  // Cancels the vector searches, waits for their threads, and refuses further ones.
  void stop_searches();

  // Before the first call; it outlives this. Without it, writes and consistent reads of strongly consistent tables are refused.
  void set_strong_access(StrongAccess& strong) { strong_ = &strong; }
  // Tells whether a node reports a full disk. Set it before the first call.
  using FullDisks = std::function<bool(model::NodeId)>;
  void set_full_disks(FullDisks is_full) { is_full_ = std::move(is_full); }

  // Before the first call.
  void set_lock_services(LockServices locks) { locks_ = std::move(locks); }

  // Before the first call; it outlives this.
  void set_memory(const NodeMemory& memory) { memory_ = &memory; }
  const NodeMemory& memory() const { return *memory_; }

  // A read of a throttled table: then only the leader, who keeps the table's throughput, may do it.
  bool is_limited(const PartitionCall& read) const {
    const auto charged = throttle_.charged_read(read);
    return charged && charged->limited;
  }
  // Whether the partition counts the read's capacity, for throttling or for auto scaling.
  bool is_charged(const PartitionCall& read) const { return throttle_.charged_read(read).has_value(); }

  // As the leader. `done` hears kNotLeading where this replica does not lead, or is not here: nothing was done then. Not
  // for group 0. Keep `call` until `done` was called. `batch`: partition_port.h.
  void serve(const Routes& routes, const std::shared_ptr<const PartitionCall>& call, net::Done done,
             RequestBatch* batch = nullptr);
  // A read, with what this replica holds now.
  void read_here(PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done done,
                 RequestBatch* batch = nullptr);

 private:
  struct ItemsRead;

  // For splits by load, and for Contributor Insights, which wrap `done`.
  void count_keys(PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done& done) const;
  void serve_items(const Routes& routes, PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done&& done,
                   RequestBatch* batch);
  void serve_load(const Routes& routes, PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done done,
                  RequestBatch* batch) const;
  std::optional<api::Failure> refusal_of_job_rows(const Routes& routes, const PartitionPort& port) const;
  void serve_bulk_window(const Routes& routes, PartitionPort& port, const api::RequestPtr& request, net::Done done) const;
  void serve_search(PartitionPort& port, ReadCall search);
  // Steps are evaluated by the leader, reads too: it knows the locks.
  void serve_step(PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done done, RequestBatch* batch);
  void write_batch(const Routes& routes, PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done done,
                   RequestBatch* batch);
  void serve_journal(const Routes& routes, const std::shared_ptr<const PartitionCall>& call, net::Done done);
  void read_strong(const Routes& routes, const std::shared_ptr<const PartitionCall>& call, net::Done done);
  // One write of `call`.
  void write(const Routes& routes, PartitionPort& port, const PartitionCall& call, WriteCall write, RequestBatch* batch);
  api::Result<void> check_journal(const model::Table& table) const;
  // Runs on a reader's thread once it may. `synced`: the table's journal has been asked.
  ReadCall read_job(const PartitionPort& port, std::shared_ptr<const PartitionCall> call, net::Done done, bool synced = false);

  storage::ItemStore& items_;
  DiskGuard& disk_;
  Throttle& throttle_;
  const KeyInsights& insights_;
  const StreamServices streams_;
  const NodeMemory* memory_ = nullptr;
  storage::VectorCaches* const vectors_;
  StrongAccess* strong_ = nullptr;
  LockServices locks_;
  FullDisks is_full_ = [](model::NodeId) { return false; };
  std::atomic<bool> stopping_{false};
  storage::ReaderPool searchers_;  // a vector search may take seconds, so it never occupies a reader
};

}  // namespace stator::actors
