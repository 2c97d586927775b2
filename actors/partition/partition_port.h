// PartitionPort: what a partition adds to ReplicaPort: the calls that requests make, and the place and size of its rows.
// PartitionRoute: where a partition is led, as far as this node knows.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "actors/partition/held_range.h"
#include "actors/partition/read_floor.h"
#include "actors/upkeep/upkeep_port.h"
#include "actors/replica/replica_port.h"
#include "actors/replica/request_batch.h"
#include "actors/partition/split_wish.h"
#include "cluster/metadata/partition_map.h"
#include "cluster/metadata/replica_condition.h"
#include "model/assert.h"
#include "model/index_counts.h"
#include "model/shared_map.h"
#include "model/table.h"
#include "os/published.h"

namespace stator::actors {

// A replica that heard nothing of its leader for so long does not answer reads (docs/internals/protocols.md, protocol 12).
inline constexpr auto kLeaderContactMax = std::chrono::seconds(2);

class PartitionPort : public ReplicaPort {
 public:
  // `state` is the replica's, as it was opened. `damaged`: in a single process, the replica could not be opened.
  PartitionPort(const storage::PartitionState& state, storage::ReaderPool& readers, std::shared_ptr<ReplicaMailbox> mailbox,
                std::shared_ptr<UpkeepPort> upkeep, std::shared_ptr<ReplicaRoom> room, bool damaged = false)
      : ReplicaPort(std::move(mailbox), /*awake=*/!damaged),
        partition_(state.partition),
        replica_(state.replica),
        damaged_(damaged),
        readers_(readers),
        upkeep_(std::move(upkeep)),
        room_(std::move(room)),
        held_(std::make_shared<HeldRange>(state.applied.range, state.applied.range_epoch)),
        space_(state.space) {
    publish_applied(state.applied.index, state.applied);
  }

  // --- Calls, from any thread

  // `batch`, where it is not null, is the calling thread's: the call starts with its flush.
  void write(WriteCall call, RequestBatch* batch = nullptr) { push(std::move(call), batch); }

  // `job` runs on a reader's thread once it may read items/: `consistent`, behind a confirmation of the
  // leadership. Where this replica does not lead it hears of that.
  void read(bool consistent, ReadCall job, RequestBatch* batch = nullptr) {
    // A group's only voter needs no confirmation, and what it acknowledged is applied.
    const bool direct = consistent ? serves_alone() : is_serving();
    if (!direct) return push(std::move(job), batch);
    read_here(std::move(job), batch);
  }
  // The same with what this replica holds now, leader or not.
  void read_here(ReadCall job, RequestBatch* batch = nullptr) {
    if (batch) return batch->read(std::move(job));
    submit_read(readers_, std::move(job));
  }

  // --- Fixed facts, and parts that are thread-safe themselves

  model::PartitionId partition() const { return partition_; }
  model::ReplicaId replica() const { return replica_; }
  bool is_damaged() const { return damaged_; }
  const std::shared_ptr<UpkeepPort>& upkeep() const { return upkeep_; }
  const std::shared_ptr<ReplicaRoom>& room() const { return room_; }
  // Outlives the port where a read still needs it.
  const std::shared_ptr<HeldRange>& held() const { return held_; }
  SplitWish& split_wish() { return split_wish_; }

  // --- What requests read, from any thread and without a lock

  model::SpaceId space() const { return space_; }
  uint64_t items() const { return items_; }
  uint64_t bytes() const { return bytes_; }
  // Whether a default read with this floor may use what the replica holds now. Leading does not suffice, because a leader that
  // was replaced may not know it yet.
  bool has_applied(raft::Index floor) const { return floor != ReadFloor::kUnknown && applied() >= floor; }
  // What the replica can do, by what it knows itself. `verdict` is that of this node.
  const cluster::ReplicaAbilities& abilities(cluster::Verdict verdict) const {
    return cluster::abilities_of({.verdict = verdict, .voter = is_voter(), .lag = own_lag()});
  }

  // --- What jobs and reports read, from any thread

  model::PartitionTotals totals() const { return {{items(), bytes()}, *local_counts_.get(), change_log_bytes_.load()}; }
  // What this node says of it where it leads. `members`: committed.
  cluster::Report::Leadership leadership(raft::Term term, bool serving, raft::Membership members) const {
    const auto leading = leader_status();
    return {partition_, term, serving, totals(), std::move(members), leading && leading->is_complete,
            held_->epoch(), split_wish_.at(), upkeep_->lane_report(), leading ? leading->copied_bytes : 0};
  }

  // --- Written only by the replica's turns

  void publish_space(model::SpaceId space) { space_.store(space, std::memory_order_release); }
  // The index is stored last, so a reader that sees it also sees what the turn has published before.
  void publish_applied(raft::Index index, const cluster::AppliedState& state) {
    items_.store(state.items, std::memory_order_relaxed);
    bytes_.store(state.bytes, std::memory_order_relaxed);
    if (!state.local_indexes.empty()) local_counts_.set(state.local_indexes);
    ReplicaPort::publish_applied(index);
  }

  // For FolderKeeper, which measures the change log.
  void set_change_log_bytes(uint64_t bytes) { change_log_bytes_ = bytes; }

 private:
  void push(ReplicaInput&& input, RequestBatch* batch) {
    if (!mailbox()->push_quietly(std::move(input))) return;
    batch ? batch->wake(mailbox()) : mailbox()->wake();
  }

  const model::PartitionId partition_;
  const model::ReplicaId replica_;
  const bool damaged_;
  storage::ReaderPool& readers_;
  const std::shared_ptr<UpkeepPort> upkeep_;
  const std::shared_ptr<ReplicaRoom> room_;
  const std::shared_ptr<HeldRange> held_;
  SplitWish split_wish_;

  // Counts change with each entry, so they are not in the status. Most tables have no local index.
  os::Published<std::vector<model::IndexCounts>> local_counts_;
  std::atomic<model::SpaceId> space_;
  std::atomic<uint64_t> items_{0};
  std::atomic<uint64_t> bytes_{0};
  std::atomic<uint64_t> change_log_bytes_{0};
};

// Where maps look for the port of a replica of this node: one object a replica, over all maps that name it. What is opened fills
// its slot, and needs no new map: a start opens thousands.
class PortSlot {
 public:
  // Null while the replica is being opened. Lives as long as the slot.
  PartitionPort* get() const { return port_.load(std::memory_order_acquire); }
  // Once.
  void fill(std::shared_ptr<PartitionPort> port) {
    STATOR_ASSERT(!owned_ && port, "a slot is for one port");
    owned_ = std::move(port);
    port_.store(owned_.get(), std::memory_order_release);
  }

 private:
  std::shared_ptr<PartitionPort> owned_;  // written before port_, and never again
  std::atomic<PartitionPort*> port_{nullptr};
};

using PartitionPorts = model::SharedMap<model::PartitionId, std::shared_ptr<PortSlot>>;

// One object a partition, over all maps that name it. Written under the node's lock.
struct PartitionRoute {
  std::atomic<uint64_t> leader{0};       // the node whose replica serves; 0: not known
  std::atomic<int> reads_for_leader{0};  // so many reads skip the followers, because one of them was behind
  ReadFloor floor;
};
using PartitionRoutes = model::SharedMap<model::PartitionId, std::shared_ptr<PartitionRoute>>;

// What a request is routed by: the map, the doors to the replicas of this node, and where partitions are led.
// Immutable once published, but for the atomics; replaced as a whole. A copy shares what stays.
struct Routes {
  cluster::PartitionMap map;
  PartitionPorts ports;
  PartitionRoutes routes;  // empty in a cluster of one
  std::vector<model::NodeId> same_zone = {};  // the nodes of this node's zone, ascending

  // Null where this node has no replica of it, or is opening one.
  PartitionPort* port(model::PartitionId partition) const {
    const std::shared_ptr<PortSlot>* slot = ports.get(partition);
    return slot ? (*slot)->get() : nullptr;
  }
  PartitionRoute* route(model::PartitionId partition) const {
    const std::shared_ptr<PartitionRoute>* route = routes.get(partition);
    return route ? route->get() : nullptr;
  }
};
using RoutesPtr = std::shared_ptr<const Routes>;

}  // namespace stator::actors
