// PartitionPort: how other threads send calls to a replica on this node, and read its state without asking its actor.
// PartitionRoute: where a partition is led, as far as this node knows.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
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

// What a replica has only while it leads. Each term begins with these defaults.
struct LeaderStatus {
  int64_t serving_since_ms = 0;  // by the steady clock
  ReplicationLag lag;            // as of the last tick
  bool is_measured = false;      // there has been a tick in this term
  bool sends_snapshot = false;
  uint64_t copied_bytes = 0;  // as in cluster::Leadership
  bool operator==(const LeaderStatus&) const = default;
};

// The part of a replica's state that no request reads. The replica publishes a new one when it changes.
struct ReplicaStatus {
  raft::Membership members;  // as committed when the replica last led
  std::optional<LeaderStatus> leader;
};

// What a replica knows at the end of each turn, in a cluster of several nodes.
struct TurnOutcome {
  bool heard_leader = false;
  raft::Index committed = 0;
  bool is_voter = false;
  model::ReplicaId leader = {};
  bool is_awake = false;
  bool serves_alone = false;
};

class PartitionPort {
 public:
  // `state` is the replica's, as it was opened. `damaged`: in a single process, the replica could not be opened.
  PartitionPort(const storage::PartitionState& state, storage::ReaderPool& readers, std::shared_ptr<ReplicaMailbox> mailbox,
                std::shared_ptr<UpkeepPort> upkeep, std::shared_ptr<ReplicaRoom> room, bool damaged = false);

  // --- Calls, from any thread

  // `batch`, where it is not null, is the calling thread's: the call starts with its flush.
  void write(WriteCall call, RequestBatch* batch = nullptr) { push(std::move(call), batch); }

  // `job` runs on a reader's thread once it may read items/: `consistent`, behind a confirmation of the
  // leadership. Where this replica does not lead it hears of that.
  void read(bool consistent, ReadCall job, RequestBatch* batch = nullptr) {
    // A group's only voter needs no confirmation, and what it acknowledged is applied.
    const bool direct = consistent ? serves_alone_.load() : is_serving();
    if (!direct) return push(std::move(job), batch);
    read_here(std::move(job), batch);
  }
  // The same with what this replica holds now, leader or not.
  void read_here(ReadCall job, RequestBatch* batch = nullptr) {
    if (batch) return batch->read(std::move(job));
    submit_read(readers_, std::move(job));
  }

  ReplicaMailbox& mailbox() { return *mailbox_; }

  // --- Fixed facts, and parts that are thread-safe themselves

  model::PartitionId partition() const { return partition_; }
  model::ReplicaId replica() const { return replica_; }
  bool is_damaged() const { return damaged_; }
  const std::shared_ptr<UpkeepPort>& upkeep() const { return upkeep_; }
  const std::shared_ptr<ReplicaRoom>& room() const { return room_; }
  // Outlives the port where a read still needs it.
  const std::shared_ptr<HeldRange>& held() const { return held_; }
  SplitWish& split_wish() { return split_wish_; }

  // --- What requests and the ticker read, from any thread and without a lock

  model::SpaceId space() const { return space_; }
  bool is_serving() const { return serving_; }
  // Consistent reads rely on it (raft::ReadVoucher), so it is set before any vote of that term leaves. 0: not known, or closed.
  raft::Term term() const { return term_; }
  // 0 unless the replica leads.
  raft::Term lead_term() const { return lead_term_; }
  bool leads() const { return lead_term() != 0; }
  // A learner is no voter, nor is a replica that has not been added yet.
  bool is_voter() const { return voter_; }
  // Whether the replica needs ticks.
  bool is_awake() const { return awake_; }
  // The replica that this one follows, or itself. 0: not known.
  uint64_t leader() const { return leader_; }
  // By the steady clock. 0: never.
  int64_t leader_heard_ms() const { return leader_heard_ms_; }
  // Whether nothing but heartbeats depends on the next ticks. A follower must have heard its leader after `recent_ms`.
  bool is_steady(int64_t recent_ms) const {
    return is_serving() ? group_is_complete_.load() : !leads() && leader() != 0 && leader_heard_ms() > recent_ms;
  }
  uint64_t items() const { return items_; }
  uint64_t bytes() const { return bytes_; }
  raft::Index applied() const { return applied_; }
  raft::Index committed() const { return committed_; }
  // Whether a default read with this floor may use what the replica holds now. Leading does not suffice, because a leader that
  // was replaced may not know it yet.
  bool has_applied(raft::Index floor) const { return floor != ReadFloor::kUnknown && applied() >= floor; }
  // The entries that it knows to be committed, and has not applied.
  raft::Index own_lag() const {
    const raft::Index known = committed();
    return known - std::min(known, applied());
  }
  // What the replica can do, by what it knows itself. `verdict` is that of this node.
  const cluster::ReplicaAbilities& abilities(cluster::Verdict verdict) const {
    return cluster::abilities_of({.verdict = verdict, .voter = is_voter(), .lag = own_lag()});
  }

  // --- What jobs and reports read, from any thread

  // Null unless the replica leads.
  std::shared_ptr<const LeaderStatus> leader_status() const;
  raft::Membership members() const { return status_.get()->members; }
  // Empty unless the replica leads.
  std::vector<std::pair<model::ReplicaId, raft::Index>> member_lags() const;
  model::PartitionTotals totals() const { return {{items(), bytes()}, *local_counts_.get(), change_log_bytes_.load()}; }
  // What this node says of it where it leads. `members`: committed.
  cluster::Report::Leadership leadership(raft::Term term, bool serving, raft::Membership members) const;
  bool is_dropped() const { return dropped_; }

  // --- Written only by the replica's turns

  // Returns whether the replica has just begun to lead.
  bool publish_role(const raft::SoftState& soft);
  void publish_serving(bool serving, bool alone);
  void publish_space(model::SpaceId space) { space_.store(space, std::memory_order_release); }
  // The index is stored last, so a reader that sees it also sees what the turn has published before.
  void publish_applied(raft::Index index, const cluster::AppliedState& state);
  void publish_turn(const TurnOutcome& outcome);
  // For a leader. Returns whether the members have changed, or this is the first measurement of the term.
  bool publish_group(const cluster::Replica& replica, ReplicationLag lag);
  void publish_closed();

  // --- Written by other parts of the node

  // The replica is no longer placed here. Its log and rows are deleted when its actor has ended.
  void drop();
  // For FolderKeeper.
  void set_change_log_bytes(uint64_t bytes) { change_log_bytes_ = bytes; }
  // For AwakeReplicas: whether its list has this replica. Returns the previous value.
  bool exchange_ticked(bool ticked) { return ticked_.exchange(ticked); }

 private:
  void push(ReplicaInput&& input, RequestBatch* batch) {
    if (!mailbox_->push_quietly(std::move(input))) return;
    batch ? batch->wake(mailbox_) : mailbox_->wake();
  }

  const model::PartitionId partition_;
  const model::ReplicaId replica_;
  const bool damaged_;
  storage::ReaderPool& readers_;
  const std::shared_ptr<ReplicaMailbox> mailbox_;
  const std::shared_ptr<UpkeepPort> upkeep_;
  const std::shared_ptr<ReplicaRoom> room_;
  const std::shared_ptr<HeldRange> held_;
  SplitWish split_wish_;

  os::Published<ReplicaStatus> status_;
  // Counts change with each entry, so they are not in the status. Most tables have no local index.
  os::Published<std::vector<model::IndexCounts>> local_counts_;
  uint64_t copied_bytes_when_complete_ = 0;  // SnapshotTransfers::copied_bytes() then; only for the replica's turns

  std::atomic<model::SpaceId> space_;
  std::atomic<bool> serving_{false};
  std::atomic<bool> serves_alone_{false};
  std::atomic<bool> voter_{false};
  std::atomic<bool> awake_;
  std::atomic<bool> group_is_complete_{false};  // the ticker's copy of that part of the status
  std::atomic<bool> ticked_{false};
  std::atomic<bool> dropped_{false};
  std::atomic<raft::Term> term_{0};
  std::atomic<raft::Term> lead_term_{0};
  std::atomic<uint64_t> leader_{0};
  std::atomic<int64_t> leader_heard_ms_{0};
  std::atomic<raft::Index> applied_{0};
  std::atomic<raft::Index> committed_{0};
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
