// How a replica publishes its state. Readers rely on the order of the stores in each function.
#include "actors/partition/partition_port.h"

#include "actors/runtime/clock.h"

namespace stator::actors {

PartitionPort::PartitionPort(const storage::PartitionState& state, storage::ReaderPool& readers,
                             std::shared_ptr<ReplicaMailbox> mailbox, std::shared_ptr<UpkeepPort> upkeep,
                             std::shared_ptr<ReplicaRoom> room, bool damaged)
    : partition_(state.partition),
      replica_(state.replica),
      damaged_(damaged),
      readers_(readers),
      mailbox_(std::move(mailbox)),
      upkeep_(std::move(upkeep)),
      room_(std::move(room)),
      held_(std::make_shared<HeldRange>(state.applied.range, state.applied.range_epoch)),
      space_(state.space),
      awake_(!damaged) {
  publish_applied(state.applied.index, state.applied);
}

std::shared_ptr<const LeaderStatus> PartitionPort::leader_status() const {
  const auto status = status_.get();
  return status->leader ? std::shared_ptr<const LeaderStatus>(status, &*status->leader) : nullptr;
}

std::vector<std::pair<model::ReplicaId, raft::Index>> PartitionPort::member_lags() const {
  const auto leader = leader_status();
  return leader ? leader->lag.members : decltype(ReplicationLag::members){};
}

cluster::Report::Leadership PartitionPort::leadership(raft::Term term, bool serving, raft::Membership members) const {
  const auto leader = leader_status();
  return {partition_,
          term,
          serving,
          totals(),
          std::move(members),
          leader && leader->lag.complete,
          held_->epoch(),
          split_wish_.at(),
          upkeep_->lane_report(),
          leader ? leader->copied_bytes : 0};
}

bool PartitionPort::publish_role(const raft::SoftState& soft) {
  term_ = soft.term;
  const raft::Term leads_in = soft.role == raft::Role::kLeader ? soft.term : 0;
  const raft::Term led_in = lead_term_.exchange(leads_in);
  if (leads_in == led_in) return false;
  group_is_complete_ = false;
  status_.set({members(), leads_in != 0 ? std::optional(LeaderStatus{}) : std::nullopt});
  return led_in == 0;
}

void PartitionPort::publish_serving(bool serving, bool alone) {
  serves_alone_.store(alone, std::memory_order_release);
  if (serving) {
    status_.update([](ReplicaStatus& status) {
      if (status.leader) status.leader->serving_since_ms = steady_millis();
    });
  }
  serving_.store(serving, std::memory_order_release);
}

void PartitionPort::publish_applied(raft::Index index, const cluster::AppliedState& state) {
  items_.store(state.items, std::memory_order_relaxed);
  bytes_.store(state.bytes, std::memory_order_relaxed);
  if (!state.local_indexes.empty()) local_counts_.set(state.local_indexes);
  applied_.store(index, std::memory_order_release);
}

void PartitionPort::publish_turn(const TurnOutcome& outcome) {
  if (outcome.heard_leader) leader_heard_ms_.store(steady_millis(), std::memory_order_relaxed);
  committed_.store(outcome.committed, std::memory_order_release);
  voter_.store(outcome.is_voter, std::memory_order_release);
  leader_.store(outcome.leader.value, std::memory_order_relaxed);
  awake_ = outcome.is_awake;  // sequentially consistent, because AwakeReplicas pairs it with ticked_
  // Others may join while it serves, and from the first of them on reads need a confirmation.
  serves_alone_.store(outcome.serves_alone, std::memory_order_release);
}

bool PartitionPort::publish_group(const cluster::Replica& replica, ReplicationLag lag) {
  const auto before = status_.get();
  if (!before->leader) return false;
  const cluster::SnapshotTransfers& snapshots = replica.snapshots();
  if (lag.complete) copied_bytes_when_complete_ = snapshots.copied_bytes();
  group_is_complete_.store(lag.complete, std::memory_order_release);
  LeaderStatus leader{.serving_since_ms = before->leader->serving_since_ms,
                      .lag = std::move(lag),
                      .is_measured = true,
                      .sends_snapshot = snapshots.is_sending(),
                      .copied_bytes = snapshots.copied_bytes() - copied_bytes_when_complete_};
  const raft::Membership& members = replica.applied_state().membership;
  const bool is_news = members != before->members || !before->leader->is_measured;
  if (is_news || leader != *before->leader) status_.set({members, std::move(leader)});
  return is_news;
}

void PartitionPort::publish_closed() {
  term_ = 0;
  awake_ = false;
}

void PartitionPort::drop() {
  dropped_ = true;
  serving_ = false;
  serves_alone_ = false;
  voter_ = false;
}

}  // namespace stator::actors
