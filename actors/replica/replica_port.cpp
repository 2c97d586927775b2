// How a replica publishes its state. Readers rely on the order of the stores in each function.
#include "actors/replica/replica_port.h"

#include "actors/runtime/clock.h"

namespace stator::actors {

MemberLags ReplicaPort::member_lags() const {
  const auto leading = leader_status();
  return leading ? leading->member_lags : MemberLags{};
}

bool ReplicaPort::publish_role(const raft::SoftState& soft) {
  term_ = soft.term;
  const raft::Term leads_in = soft.role == raft::Role::kLeader ? soft.term : 0;
  const raft::Term led_in = lead_term_.exchange(leads_in);
  if (leads_in == led_in) return false;
  group_is_complete_ = false;
  status_.set({status_.get()->members, leads_in != 0 ? std::make_shared<const LeaderStatus>() : nullptr});
  return led_in == 0;
}

void ReplicaPort::publish_serving(bool serving, bool alone) {
  serves_alone_.store(alone, std::memory_order_release);
  if (const auto before = status_.get(); serving && before->leader) {
    auto leading = std::make_shared<LeaderStatus>(*before->leader);
    leading->serving_since_ms = steady_millis();
    status_.set({before->members, std::move(leading)});
  }
  serving_.store(serving, std::memory_order_release);
}

bool ReplicaPort::publish_turn(const event::TurnEnded& turn) {
  const bool has_woken = turn.is_awake && !is_awake();
  if (turn.has_leader_contact) leader_contact_ms_.store(steady_millis(), std::memory_order_relaxed);
  committed_.store(turn.committed, std::memory_order_release);
  voter_.store(turn.is_voter, std::memory_order_release);
  leader_.store(turn.leader.value, std::memory_order_release);
  awake_.store(turn.is_awake, std::memory_order_release);
  // Others may join while it serves, and from the first of them on reads need a confirmation.
  serves_alone_.store(turn.serves_alone, std::memory_order_release);
  return has_woken;
}

bool ReplicaPort::publish_group(const cluster::Replica& replica, bool ticked) {
  // A leader that rests, or is alone, gets no ticks.
  if (!replica.leads() || !(ticked || replica.resting())) return false;
  const auto before = status_.get();
  if (!before->leader) return false;
  LeaderStatus now{.serving_since_ms = before->leader->serving_since_ms, .is_measured = true};
  const raft::Status group = replica.node().status();
  for (const raft::PeerStatus& peer : group.peers) {
    const raft::Index missing = group.commit - std::min(group.commit, peer.match);
    if (peer.match != 0) now.member_lags.emplace_back(peer.replica, missing);
    now.lag = std::max(now.lag, missing);
  }
  now.is_complete = replica.has_desired_members() && now.lag <= cluster::kCurrentLagMax;
  if (now.is_complete) copied_bytes_when_complete_ = replica.snapshots().copied_bytes();
  now.copied_bytes = replica.snapshots().copied_bytes() - copied_bytes_when_complete_;
  now.sends_snapshot = replica.snapshots().is_sending();
  group_is_complete_.store(now.is_complete, std::memory_order_release);
  const raft::Membership& committed_members = replica.applied_state().membership;
  const bool has_other_members = committed_members != *before->members;
  if (has_other_members || now != *before->leader) {
    status_.set({has_other_members ? std::make_shared<const raft::Membership>(committed_members) : before->members,
                 std::make_shared<const LeaderStatus>(std::move(now))});
  }
  return has_other_members || !before->leader->is_measured;
}

void ReplicaPort::publish_closed() {
  term_ = 0;
  awake_ = false;
}

void ReplicaPort::drop() {
  dropped_ = true;
  serving_ = false;
  serves_alone_ = false;
  voter_ = false;
}

}  // namespace stator::actors
