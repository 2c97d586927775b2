// NodeContext: what a background job may know of its node and ask of it. Any thread; no call blocks. It outlives all jobs.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "api/typed_call.h"
#include "cluster/log/metadata_command.h"
#include "cluster/metadata/cluster_state.h"
#include "net/gateway/dispatcher.h"

namespace stator::actors {

class NodeContext {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  virtual ~NodeContext() = default;

  // Group 0's state as this node has applied it, which may be behind the leader's. Null until there is one.
  virtual std::shared_ptr<const cluster::ClusterState> state() const = 0;
  // False from the start until group 0's leader has confirmed the state. The one from the disk may be a minute old.
  virtual bool has_confirmed_state() const { return true; }
  // No partition: group 0.
  virtual bool leads(model::PartitionId partition) const = 0;
  bool leads_metadata() const { return leads({}); }
  // The partitions that this node leads and serves.
  virtual std::vector<model::PartitionId> led_partitions() const = 0;
  // False while the clock disagrees with the peers': nothing may be deleted by age then.
  virtual bool trusts_clock() const = 0;
  // Another node may have a longer stream retention, so this one must not delete records by its own.
  virtual bool keeps_stream_records() const { return false; }
  // Writes are being refused for lack of disk space.
  virtual bool short_of_disk() const = 0;

  // Proposes a command to group 0. Fails unless this node leads it.
  virtual void submit(cluster::MetadataCommand command, net::Done done) = 0;
  // Takes requests as the gateway hands them over, without access checks.
  virtual net::Dispatcher& dispatcher() = 0;
  // For a request of the node's own, with a new request id.
  virtual net::CallContext new_call(Deadline deadline) = 0;

  // Runs a request as a client's, wherever its partition is led. `body` is its JSON, for other nodes.
  void execute(api::RequestPtr request, std::string body, Deadline deadline, net::Done done);
  // The same, but the body is only written if it may be needed.
  void call(const api::TypedCall& typed, Deadline deadline, net::Done done);
  // The documents of one kind in state().
  std::vector<std::string> documents(model::DocumentKind kind) const;
};

}  // namespace stator::actors
