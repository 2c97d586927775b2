// What the router needs of the rest of its cluster.
#pragma once

#include <chrono>
#include <cstddef>

#include "actors/metadata/metadata_barrier.h"
#include "actors/partition/partition_call.h"
#include "cluster/wire/verdict.h"
#include "net/gateway/dispatcher.h"

namespace stator::actors {

// The other nodes, as the router sees them. Any thread; never blocks.
class Peers {
 public:
  virtual ~Peers() = default;
  virtual model::NodeId self() const = 0;
  virtual bool connected(model::NodeId node) const = 0;
  // Answered exactly once, on any thread: by the leader's answer, kNotLeading where nothing is known to be wrong with
  // asking again under the same id (nobody answered, or it does not lead), or another error.
  using Forwarded = net::UniqueFunction<void(cluster::ForwardAnswer)>;
  virtual void forward(model::NodeId to, const PartitionCall& call, Forwarded done) = 0;
  // Group 0's operations where its leader is on this node.
  virtual void change_tables(const PartitionCall& call, net::Done done) = 0;
  // `then` is called once the routes are as new as all that was acknowledged before, or as MetadataBarrier::wait() has it.
  virtual void refresh(std::chrono::steady_clock::time_point deadline, size_t bytes, MetadataBarrier::Then then) = 0;
  // False from the start until group 0's leader has confirmed this node's routes. Those from the disk may be a minute old, and
  // lead a table's name to a table that has been deleted.
  virtual bool has_confirmed_routes() const { return true; }
  // This node's verdict, on which the condition of its replicas depends.
  virtual cluster::Verdict own_verdict() const { return {}; }
  // Whether the followers on that node are worth asking for eventually consistent reads.
  virtual bool serves_follower_reads(model::NodeId) { return false; }
};

}  // namespace stator::actors
