// NodeDrain: whether an operator has drained this node, and the commands that change it. The node records this in its own data
// folder, so it knows it from the first moment after a restart. The rest follows from its verdict (health_keeper.h). Any thread.
#pragma once

#include <atomic>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"
#include "actors/runtime/blocking_pool.h"
#include "cluster/wire/administer_messages.h"

namespace stator::actors {

class NodeDrain {
 public:
  // Reads the data folder, which must be open.
  NodeDrain(const ClusterView& view, const NodeStorage& storage);

  bool drained() const { return drained_; }
  // Carries out kDrain or kUndrain, or passes it to the node that it names. Never blocks.
  void administer(const cluster::AdministerRequest& request, std::chrono::steady_clock::time_point deadline, net::Reply reply);
  // Call it before the store closes.
  void stop() { pool_.stop(); }

 private:
  void change(const cluster::AdministerRequest& request, net::Reply reply);

  const ClusterView& view_;
  const NodeStorage& storage_;
  std::atomic<bool> drained_;
  BlockingPool pool_{"drain-mark", 1};
};

// True if a connected peer takes clients.
bool other_node_takes_clients(const ClusterView& view);

}  // namespace stator::actors
