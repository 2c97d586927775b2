// ReplicaPort: the one way in which the state of a replica, of a partition or of group 0, reaches other threads. Requests and the
// ticker read atomics through named functions, without a lock. Jobs and reports read an immutable status.
#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "actors/replica/replica_driver.h"
#include "os/published.h"

namespace stator::actors {

// The entries that each member lacks. A member that has synced nothing in this term is left out.
using MemberLags = std::vector<std::pair<model::ReplicaId, raft::Index>>;

// What a replica has only while it leads, as of the last tick. Each term begins with these defaults.
struct LeaderStatus {
  int64_t serving_since_ms = 0;  // by the steady clock
  bool is_measured = false;      // there has been a tick in this term
  raft::Index lag = 0;           // the entries that the slowest member lacks
  MemberLags member_lags = {};
  bool is_complete = false;  // the members are the desired ones, and none lacks more than a moment's entries
  bool sends_snapshot = false;
  uint64_t copied_bytes = 0;  // as in cluster::Leadership
  bool operator==(const LeaderStatus&) const = default;
};

class ReplicaPort {
 public:
  ReplicaPort(std::shared_ptr<ReplicaMailbox> mailbox, bool awake) : mailbox_(std::move(mailbox)), awake_(awake) {}

  const std::shared_ptr<ReplicaMailbox>& mailbox() const { return mailbox_; }

  // --- What requests and the ticker read

  bool is_serving() const { return serving_; }
  // It serves as its group's only voter.
  bool serves_alone() const { return serves_alone_; }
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
  int64_t leader_contact_ms() const { return leader_contact_ms_; }
  // Whether nothing but heartbeats depends on the next ticks. A follower needs a message of its leader since `recent_ms`.
  bool is_steady(int64_t recent_ms) const {
    return is_serving() ? group_is_complete_.load() : !leads() && leader() != 0 && leader_contact_ms() > recent_ms;
  }
  raft::Index applied() const { return applied_; }
  raft::Index committed() const { return committed_; }
  // The entries that it knows to be committed, and has not applied.
  raft::Index own_lag() const {
    const raft::Index known = committed();
    return known - std::min(known, applied());
  }

  // --- What jobs and reports read

  // Null unless the replica leads.
  std::shared_ptr<const LeaderStatus> leader_status() const { return status_.get()->leader; }
  // As committed when the replica last led.
  raft::Membership members() const { return *status_.get()->members; }
  // Empty unless the replica leads.
  MemberLags member_lags() const;
  bool is_dropped() const { return dropped_; }

  // --- Written only by the replica's turns

  // Returns whether the replica has just begun to lead.
  bool publish_role(const raft::SoftState& soft);
  void publish_serving(bool serving, bool alone);
  // A reader that sees the index also sees what the turn has published before.
  void publish_applied(raft::Index index) { applied_.store(index, std::memory_order_release); }
  // Returns whether the replica has just woken.
  bool publish_turn(const event::TurnEnded& turn);
  // Measures a leader's group. Returns whether the members have changed, or this is the first measurement of the term.
  bool publish_group(const cluster::Replica& replica, bool ticked);
  void publish_closed();

  // From any thread: the replica is no longer placed here. Its log and rows are deleted when its actor has ended.
  void drop();

 private:
  // A new status shares the part that has not changed.
  struct Status {
    std::shared_ptr<const raft::Membership> members;
    std::shared_ptr<const LeaderStatus> leader;
  };

  const std::shared_ptr<ReplicaMailbox> mailbox_;
  os::Published<Status> status_{Status{std::make_shared<const raft::Membership>(), nullptr}};
  uint64_t copied_bytes_when_complete_ = 0;  // SnapshotTransfers::copied_bytes() then; only for the replica's turns

  std::atomic<bool> serving_{false};
  std::atomic<bool> serves_alone_{false};
  std::atomic<bool> voter_{false};
  std::atomic<bool> awake_;
  std::atomic<bool> group_is_complete_{false};  // the ticker's copy of that part of the status
  std::atomic<bool> dropped_{false};
  std::atomic<raft::Term> term_{0};
  std::atomic<raft::Term> lead_term_{0};
  std::atomic<uint64_t> leader_{0};
  std::atomic<int64_t> leader_contact_ms_{0};
  std::atomic<raft::Index> applied_{0};
  std::atomic<raft::Index> committed_{0};
};

}  // namespace stator::actors
