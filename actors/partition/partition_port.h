// PartitionPort: the door to a replica on this node: calls of other threads go in, and what they may know of
// it without asking its actor comes out. PartitionRoute: where a partition is led, as far as this node knows.
// Any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "actors/partition/held_range.h"
#include "actors/partition/read_floor.h"
#include "actors/upkeep/upkeep_port.h"
#include "actors/replica/replica_driver.h"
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

// What a leader knows about its group.
struct GroupStatus {
  raft::Membership members;                                    // as committed
  std::vector<std::pair<model::ReplicaId, raft::Index>> lags;  // the entries that each member lacks
  bool operator==(const GroupStatus&) const = default;
};

class PartitionPort {
 public:
  // `state`: the replica's, as it was opened.
  PartitionPort(const storage::PartitionState& state, storage::ReaderPool& readers,
                std::shared_ptr<ReplicaMailbox> mailbox)
      : held(std::make_shared<HeldRange>(state.applied.range, state.applied.range_epoch)),
        partition_(state.partition),
        replica_(state.replica),
        space_(state.space),
        readers_(readers),
        mailbox_(std::move(mailbox)) {}

  // `batch`, where it is not null, is the calling thread's: the call starts with its flush.
  void write(WriteCall call, RequestBatch* batch = nullptr) { push(std::move(call), batch); }

  // `job` runs on a reader's thread once it may read items/: `consistent`, behind a confirmation of the
  // leadership. Where this replica does not lead it hears of that.
  void read(bool consistent, ReadCall job, RequestBatch* batch = nullptr) {
    // A group's only voter needs no confirmation, and what it acknowledged is applied.
    bool direct =
        consistent ? serves_alone.load(std::memory_order_acquire) : serving.load(std::memory_order_acquire);
    if (!direct) return push(std::move(job), batch);
    read_here(std::move(job), batch);
  }
  // The same with what this replica holds now, leader or not.
  void read_here(ReadCall job, RequestBatch* batch = nullptr) {
    if (batch) return batch->read(std::move(job));
    submit_read(readers_, std::move(job));
  }

  // Whether a default read with this floor may use what the replica holds now. Leading does not suffice, because a leader that
  // was replaced may not know it yet.
  bool has_applied(raft::Index floor) const {
    return floor != ReadFloor::kUnknown && applied.load(std::memory_order_acquire) >= floor;
  }

  // The entries that it knows to be committed, and has not applied.
  raft::Index own_lag() const {
    const raft::Index known = committed.load(std::memory_order_acquire);
    return known - std::min<raft::Index>(known, applied.load(std::memory_order_acquire));
  }
  // What the replica can do, by what it knows itself. `verdict` is that of this node.
  const cluster::ReplicaAbilities& abilities(cluster::Verdict verdict) const {
    return cluster::abilities_of({.verdict = verdict, .voter = voter.load(std::memory_order_acquire), .lag = own_lag()});
  }

  model::PartitionId partition() const { return partition_; }
  model::ReplicaId replica() const { return replica_; }
  model::SpaceId space() const { return space_.load(std::memory_order_acquire); }
  ReplicaMailbox& mailbox() { return *mailbox_; }
  // What is done for it here where it leads. Set before the port is published.
  std::shared_ptr<UpkeepPort> upkeep;
  std::shared_ptr<ReplicaRoom> room;      // is set at the same time
  const std::shared_ptr<HeldRange> held;  // outlives the port where a read still needs it
  SplitWish split_wish;                   // leader: whether it should be split
  std::atomic<uint64_t> change_log_bytes{0};  // set by FolderKeeper

  // Kept by the replica's actor.
  void set_space(model::SpaceId space) { space_.store(space, std::memory_order_release); }
  std::atomic<bool> serving{false};
  std::atomic<int64_t> serving_since_ms{0};  // steady clock; set before `serving`
  std::atomic<bool> serves_alone{false};
  // Consistent reads rely on it (raft::ReadVoucher), so it is set before any vote of that term leaves. 0: not known, or closed.
  std::atomic<raft::Term> term{0};
  std::atomic<raft::Term> lead_term{0};  // in which it leads; 0: it does not
  bool leads() const { return lead_term.load(std::memory_order_relaxed) != 0; }
  std::atomic<bool> voter{false};    // a learner, and one that is not added yet, is none
  std::atomic<bool> awake{false};    // needs ticks
  std::atomic<bool> ticked{false};   // gets them: kept by AwakeReplicas
  std::atomic<uint64_t> leader{0};   // the replica that it follows, or itself; 0: not known
  bool damaged = false;              // in a single process: its replica could not be opened. Set before the port is shared
  std::atomic<bool> dropped{false};  // its table is gone: when the actor has ended, so do log and rows
  std::atomic<uint64_t> items{0};
  std::atomic<uint64_t> bytes{0};
  std::atomic<uint64_t> changes{0};    // ItemMachine::changes_shown()
  std::atomic<uint64_t> applied{0};    // index
  std::atomic<uint64_t> committed{0};  // known to be, by what the leader said
  std::atomic<uint64_t> lag{0};        // leader: entries that the slowest member misses
  // Entries of local indexes. Most tables have none.
  void set_local_counts(const std::vector<model::IndexCounts>& counts) {
    if (!counts.empty()) local_counts_.set(counts);
  }
  model::PartitionTotals totals() const {
    return {{items.load(std::memory_order_relaxed), bytes.load(std::memory_order_relaxed)}, *local_counts_.get(),
            change_log_bytes.load(std::memory_order_relaxed)};
  }
  // Returns whether the members have changed.
  bool set_group(const GroupStatus& group) {
    const auto before = group_.get();
    if (*before != group) group_.set(group);
    return before->members != group.members;
  }
  raft::Membership members() const { return group_.get()->members; }
  std::vector<std::pair<model::ReplicaId, raft::Index>> member_lags() const { return group_.get()->lags; }
  // What this node says of it where it leads. `members`: committed.
  cluster::Report::Leadership leadership(raft::Term term, bool serving, raft::Membership members) const {
    const bool whole = complete.load(std::memory_order_acquire);
    return {partition_,    term,            serving,           totals(), std::move(members), whole,
            held->epoch(), split_wish.at(), upkeep ? upkeep->lane_report() : std::string(), copied_bytes.load()};
  }
  std::atomic<bool> complete{false};   // leader: the members are those that are wished, and none lags far behind
  std::atomic<bool> sends_snapshot{false};  // leader: SnapshotTransfers::is_sending()
  std::atomic<uint64_t> copied_bytes{0};    // leader: as in cluster::Leadership
  uint64_t copied_bytes_when_complete = 0;  // SnapshotTransfers::copied_bytes() then; only for the replica's actor
  std::atomic<int64_t> leader_heard_ms{0};  // steady clock

 private:
  void push(ReplicaInput&& input, RequestBatch* batch) {
    if (!mailbox_->push_quietly(std::move(input))) return;
    batch ? batch->wake(mailbox_) : mailbox_->wake();
  }

  const model::PartitionId partition_;
  const model::ReplicaId replica_;
  std::atomic<model::SpaceId> space_;
  storage::ReaderPool& readers_;
  const std::shared_ptr<ReplicaMailbox> mailbox_;
  os::Published<std::vector<model::IndexCounts>> local_counts_;
  os::Published<GroupStatus> group_;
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
