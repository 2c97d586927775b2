// Transport: Raft messages between the replicas of this node and those of others, over the link. What all replicas say to one peer
// in a pass (turn_pass.h) travels in one frame for each class of traffic (docs/internals/protocols.md, protocol 14). All threads
// share one outbox, so a replica's messages stay in order when its turns change threads. Messages may be lost; Raft repeats them.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "actors/replica/replica_driver.h"
#include "cluster/metadata/directory.h"
#include "cluster/wire/raft_messages.h"
#include "net/link/mesh.h"
#include "os/mutex.h"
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
  // `received` counts the entries that this node's followers have yet to apply.
  explicit Transport(std::shared_ptr<os::MemoryQueue> received) : received_(std::move(received)) {}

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
  void flush() override;
  // A bundle of a peer, to the mailboxes of the replicas, which `batch` wakes. The link's thread.
  void receive(model::NodeId from, const std::string& body, RequestBatch& batch);

 private:
  using Route = std::pair<model::NodeId, cluster::RaftTraffic>;
  static void send(net::Mesh& link, Route route, std::span<const cluster::GroupMessage> messages);
  bool admit(Step& step) const;
  void remember(model::ReplicaId replica, model::NodeId node);
  model::NodeId heard_from(model::ReplicaId replica);

  const std::shared_ptr<os::MemoryQueue> received_;
  std::atomic<net::Mesh*> link_{nullptr};
  std::atomic<std::shared_ptr<const ReplicaPlaces>> places_;
  os::Published<model::SharedMap<model::PartitionId, std::shared_ptr<ReplicaMailbox>>> mailboxes_;
  os::Mutex mutex_;
  std::vector<cluster::GroupMessage> outbox_ GUARDED_BY(mutex_);
  ReplicaNodes strangers_ GUARDED_BY(mutex_);
  os::Mutex flush_mutex_;  // taken before mutex_. The vectors below are empty between flushes, and keep their memory
  std::vector<cluster::GroupMessage> taken_ GUARDED_BY(flush_mutex_);
  std::map<Route, std::vector<cluster::GroupMessage>> bundles_ GUARDED_BY(flush_mutex_);
};

}  // namespace stator::actors
