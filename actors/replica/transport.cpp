// Bundles out, bundles in.
#include "actors/replica/transport.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>

#include "actors/replica/request_batch.h"
#include "cluster/wire/request_wire.h"
#include "net/link/link_burst.h"

namespace stator::actors {
namespace {

net::LinkClass class_of(cluster::RaftTraffic traffic) {
  switch (traffic) {
    case cluster::RaftTraffic::kControl:
      return net::LinkClass::kControl;
    case cluster::RaftTraffic::kData:
      return net::LinkClass::kData;
    case cluster::RaftTraffic::kBulk:
      break;
  }
  return net::LinkClass::kBulk;
}

}  // namespace

model::NodeId ReplicaPlaces::find(model::PartitionId partition, model::ReplicaId replica) const {
  if (partition == model::PartitionId{}) {
    auto it = metadata.find(replica);
    return it == metadata.end() ? model::NodeId{} : it->second;
  }
  if (const cluster::Partition* known = partitions.get(partition)) {
    for (const cluster::ReplicaPlace& place : known->replicas) {
      if (place.id == replica) return place.node;
    }
  }
  return {};
}

void Transport::send(model::PartitionId partition, uint32_t range_epoch, std::vector<raft::Message> messages) {
  const os::MutexLock lock(mutex_);
  for (raft::Message& message : messages) outbox_.push_back({partition, range_epoch, std::move(message)});
}

// A replica that group 0, as it is here, does not name: this node is behind, and what it misses may come from just
// that replica, which has to hear that it came.
void Transport::remember(model::ReplicaId replica, model::NodeId node) {
  const os::MutexLock lock(mutex_);
  if (strangers_.size() >= kStrangersMax) strangers_.clear();  // told again with its next message
  strangers_[replica] = node;
}

model::NodeId Transport::heard_from(model::ReplicaId replica) {
  const os::MutexLock lock(mutex_);
  auto it = strangers_.find(replica);
  return it == strangers_.end() ? model::NodeId{} : it->second;
}

void Transport::listen(model::PartitionId partition, std::shared_ptr<ReplicaMailbox> mailbox) {
  mailboxes_.update([&](auto& all) { all.insert_or_assign(partition, mailbox); });
}

void Transport::forget(model::PartitionId partition) {
  mailboxes_.update([&](auto& all) { all.erase(partition); });
}

void Transport::flush() {
  net::LinkBurst burst;  // writes to the sockets after the lock is released
  const net::LinkBurst::Use use(burst);
  const os::MutexLock flushing(flush_mutex_);
  {
    const os::MutexLock lock(mutex_);
    taken_.swap(outbox_);
  }
  const std::shared_ptr<const ReplicaPlaces> places = places_.load();
  net::Mesh* link = link_.load(std::memory_order_acquire);
  if (!places || !link) return taken_.clear();
  for (cluster::GroupMessage& message : taken_) {
    const model::NodeId named = places->find(message.partition, message.message.to);
    const model::NodeId node = named ? named : heard_from(message.message.to);
    if (!node) continue;  // not known here yet, or no more
    bundles_[{node, cluster::traffic_of(message.message)}].push_back(std::move(message));
  }
  taken_.clear();
  for (auto& [route, messages] : bundles_) {
    send(*link, route, messages);
    messages.clear();
  }
}

void Transport::send(net::Mesh& link, Route route, std::span<const cluster::GroupMessage> messages) {
  while (!messages.empty()) {
    size_t count = 0;
    for (size_t bytes = 0; count < messages.size() && bytes < kBundleBytes;) bytes += cluster::approximate_bytes(messages[count++]);
    const bool sent = link.send(route.first, class_of(route.second), static_cast<uint16_t>(cluster::FrameKind::kRaft),
                                cluster::encode_raft_messages(messages.first(count)));
    if (!sent) return;  // not connected, or its queue is full
    messages = messages.subspan(count);
  }
}

// Entries without room are lost like any message, and the leader sends them again after its next heartbeats. Large ones leave the
// last quarter to small ones.
bool Transport::admit(Step& step) const {
  constexpr uint64_t kSmallAppendBytes = 16 * 1024;
  const auto* append = std::get_if<raft::Append>(&step.message.body);
  if (append == nullptr || append->entries.empty()) return true;
  uint64_t bytes = 0;
  for (const raft::Entry& entry : append->entries) bytes += entry.data ? entry.data->size() : 0;
  if (bytes <= kSmallAppendBytes) return !received_->budget().is_full();
  if (received_->budget().is_short()) return false;
  step.memory = std::make_shared<os::MemoryLease>(received_);
  step.memory->resize(bytes);
  return true;
}

void Transport::receive(model::NodeId from, const std::string& body, RequestBatch& batch) {
  auto messages = cluster::decode_raft_messages(body);
  if (!messages.ok()) {
    spdlog::warn("cannot read the messages of node {}", from.value);
    return;
  }
  std::shared_ptr<const ReplicaPlaces> places = places_.load();
  const auto mailboxes = mailboxes_.get();
  for (cluster::GroupMessage& message : *messages) {
    const std::shared_ptr<ReplicaMailbox>* mailbox = mailboxes->get(message.partition);
    if (!mailbox) continue;
    if (places && !places->find(message.partition, message.message.from)) remember(message.message.from, from);
    Step step{std::move(message.message)};
    if (message.partition && !admit(step)) continue;
    if ((*mailbox)->push_quietly(std::move(step))) batch.wake(*mailbox);
  }
}

}  // namespace stator::actors
