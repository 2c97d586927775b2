// Transport: Raft messages between the replicas of this node and those of others, over the link. Appends and their
// acknowledgements go out from their replica's actor at once; what all replicas say to one peer when time has passed
// travels in one frame (docs/internals/protocols.md, protocol 14). Messages may be lost; Raft repeats them.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <unordered_map>
#include <vector>

#include "actors/replica/replica_driver.h"
#include "cluster/metadata/directory.h"
#include "cluster/wire/raft_messages.h"
#include "net/link/mesh.h"
#include "os/published.h"

namespace stator::actors {

class RequestBatch;

using ReplicaNodes = std::unordered_map<model::ReplicaId, model::NodeId>;

// Which node holds a replica, as group 0 has it.
struct ReplicaPlaces {
  ReplicaNodes metadata;  // of group 0 itself
  cluster::PartitionSet partitions;

  // None where it is not known.
  model::NodeId find(model::PartitionId partition, model::ReplicaId replica) const;
};

// Replicas that are heard and not named by group 0 as it is here: at most so many are remembered.
inline constexpr size_t kStrangersMax = 256;
// Bundles are cut at this size; one message may be larger.
inline constexpr size_t kBundleBytes = 1024 * 1024;

class Transport final : public MessageSender {
 public:
  // `link` outlives this; start sending once it is there.
  void attach(net::Mesh& link) { link_.store(&link, std::memory_order_release); }
  // The link stops: from now on everything is lost.
  void detach() { link_.store(nullptr, std::memory_order_release); }

  // What is said to this partition's replica is taken from now on, until forget(). Any thread.
  void listen(model::PartitionId partition, std::shared_ptr<ReplicaMailbox> mailbox);
  void forget(model::PartitionId partition);
  // Where messages go. Replaced as a whole. Any thread.
  void publish(std::shared_ptr<const ReplicaPlaces> places) { places_.store(std::move(places)); }

  void send(model::PartitionId partition, uint32_t range_epoch, std::vector<raft::Message> messages) override;
  // A bundle of a peer, to the mailboxes of the replicas, which `batch` wakes. The link's thread.
  void receive(model::NodeId from, const std::string& body, RequestBatch& batch);

 private:
  using Route = std::pair<model::NodeId, cluster::RaftTraffic>;
  using Outbox = std::map<Route, std::vector<cluster::GroupMessage>>;
  void flush();
  static void send(net::Mesh& link, Outbox outbox);
  void remember(model::ReplicaId replica, model::NodeId node);
  model::NodeId heard_from(model::ReplicaId replica);

  std::atomic<net::Mesh*> link_{nullptr};
  std::atomic<std::shared_ptr<const ReplicaPlaces>> places_;
  os::Published<model::SharedMap<model::PartitionId, std::shared_ptr<ReplicaMailbox>>> mailboxes_;
  std::mutex mutex_;
  Outbox outbox_;          // by mutex_
  ReplicaNodes strangers_;  // by mutex_
  bool flushing_ = false;  // by mutex_: a flush is on its way
};

}  // namespace stator::actors
