// NodeHealth: whether a node serves or has failed, and those who wait until something serves. Thread-safe.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <string>
#include <unordered_map>
#include <utility>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"
#include "os/mutex.h"

namespace stator::actors {

class NodeHealth {
 public:
  // `store_failed`: as in NodeOptions.
  NodeHealth(const ClusterView& view, const NodeStorage& storage, std::function<void()> store_failed)
      : view_(view), storage_(storage), store_failed_(std::move(store_failed)) {}

  // As Node's methods of the same names.
  bool ready() const;
  bool routable() const;
  bool caught_up() const;
  // Clients should use other nodes. HealthKeeper decides this.
  bool sheds_clients() const { return sheds_clients_; }
  void set_sheds_clients(bool sheds) { sheds_clients_ = sheds; }
  // Whether the node takes part in its cluster, even if it is drained.
  bool is_serving_member() const;
  // The node will never be ready again. The caller has logged why.
  void fail(const std::string& why);
  // Logs why, fails, and reports a failed store. Peers would go on handing leaderships to a node that lacks a replica.
  void end_process(const std::string& why);
  // Calls fail() once any part of the store cannot be written, whether or not a replica has noticed.
  void check_store();

  // Calls `then`, on any thread, once all partitions of the table and its indexes have leaders, or the table is gone.
  void when_serving(model::TableId table, std::function<void()> then);
  // For a cluster of one: blocks until all replicas serve.
  model::Result<void, std::string> wait_until_serving();
  // Leaders or replicas have changed.
  void check_serving();

 private:
  bool reaches_leaders() const;
  bool table_serves(const cluster::ClusterState& state, model::TableId id) const;

  const ClusterView& view_;
  const NodeStorage& storage_;
  const std::function<void()> store_failed_;
  std::atomic<bool> failed_{false};
  std::atomic<bool> sheds_clients_{false};
  std::atomic<bool> store_failure_seen_{false};
  mutable std::atomic<bool> has_caught_up_{false};  // since the node started, or was last seen to be cut off
  os::Mutex mutex_;
  std::condition_variable changed_;
  std::unordered_multimap<model::TableId, std::function<void()>> waiting_ GUARDED_BY(mutex_);
  std::string failure_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
