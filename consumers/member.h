// Member: one of a consumer group's members (group_table.h): it beats, looks at shards and rows, and runs a ShardConsumer for
// each shard that is its own. Whoever owns it calls work() after each pause(), and when it is woken. Blocking; one thread.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "consumers/shard_consumer.h"
#include "monitoring/log_limiter.h"

namespace stator::consumers {

// Sets GroupMember::idle. `idle` may be null.
void mark_idle_members(const IdleMembers* idle, GroupRows& rows);

class Member {
 public:
  static constexpr std::chrono::seconds kBeat{3};

  // `start`: in seconds since 1970, where a new group begins; 0: with the first record that there is.
  Member(GroupOptions options, double start, MemberServices services);

  // Joins the group. The error is one line; it may be tried again.
  model::Result<void, std::string> begin();
  void work();
  // The time until the next work(), at most kBeat. It is short while members or owners change, because the next step of a
  // handover or of a chain of shards may be this member's.
  std::chrono::milliseconds pause();
  // In place of work(), for one that has not joined and may not deliver: notes the streams that the group owes, and counts those
  // that expire. `reader` lists the shards.
  void watch(ClusterApi& reader);
  // Keeps its shards until the events that are under way have ended; then the others go on at once.
  void leave();
  // Requires that it has left. No member may run any more, or it finds nothing of its own.
  void erase_group();
  // Its group has been deleted, so it should leave. Never true for a trigger or a Kinesis destination.
  bool group_deleted() const { return group_deleted_; }
  // Whether the group had no start until this member gave it its own.
  bool created_group() const { return created_group_; }

 private:
  struct Shard {
    uint64_t epoch = 0;
    std::unique_ptr<ShardConsumer> consumer;
  };

  void warn(const std::string& text);
  model::Result<std::string, ServiceError> first_stream(const GroupRows& rows);
  model::Result<GroupRecord, ServiceError> read();
  model::Result<GroupRecord, ServiceError> load();
  model::Result<GroupRecord, ServiceError> check_in();
  bool may_skip_beat(const GroupRecord& group) const;
  bool may_skip_plan(const GroupRows& rows) const;
  void set_idle(bool idle);
  GroupTable::Done rejoin();
  model::Result<StreamListing, ServiceError> list(ClusterApi& reader, const GroupRecord& group) const;
  void settle(const GroupRows& rows);
  GroupTable::Done await_streams(const GroupSteps& steps, const GroupRecord& group, const StreamListing& listing);
  void follow(const GroupSteps& steps, const GroupRecord& group, const StreamListing& listing);
  void take(ShardLease lease, const GroupRows& rows, const std::vector<ListedShard>& listed);
  void check_snapshot_support(const GroupRows& rows);
  void observe(const GroupRows& rows);
  void run(const ShardLease& lease, const std::vector<ListedShard>& listed);

  const GroupOptions options_;
  const MemberServices services_;
  const std::unique_ptr<ClusterApi> client_;
  GroupTable table_;
  GroupMember self_;
  GroupPlan plan_;
  std::vector<EventPattern> filters_;
  // What the rows said last, to write them again if a client deletes them.
  std::optional<std::string> generation_;
  GroupStart start_;
  std::vector<ShardLease> leases_;
  std::set<std::string> awaited_;
  bool group_deleted_ = false;
  bool created_group_ = false;
  std::optional<std::string> spoiled_generation_;  // whose snapshot this member has reported as a gap
  monitoring::LogLimiter warnings_{std::chrono::minutes(1)};
  CallSlots slots_{options_.consumer.max_concurrency};
  model::Backoff<> pauses_{std::chrono::milliseconds(200), kBeat};
  std::string assignment_;  // the members and the owners of shards at the last turn
  std::string contents_;    // all that the rows said then, except for the beats
  bool idle_ = false;       // they said the same a turn earlier, and services_.idle_members has this member
  std::chrono::steady_clock::time_point active_at_;  // the last turn at which it was not idle
  int64_t settled_period_ = 0;                       // see may_skip_plan(); 0: the last plan left something to do
  std::atomic<std::chrono::steady_clock::time_point> sure_at_{};
  std::map<std::string, Shard> shards_;  // before all that they use is gone
};

}  // namespace stator::consumers
