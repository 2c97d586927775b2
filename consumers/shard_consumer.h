// ShardConsumer: reads one shard for a consumer group and hands its records on, in order for each partition key, until the shard
// ends or it is told to stop. It treats a snapshot as a shard. A thread of its own.
//
//   GetRecords ─▶ filters ─▶ batches ─▶ the recipient ─▶ the place in the group's table
//                               ▲            │ fails: again, in halves, or given up
//                               └────────────┘
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "api/json.h"
#include "consumers/call_slots.h"
#include "consumers/client_names.h"
#include "consumers/delivery.h"
#include "consumers/dropped_batch.h"
#include "consumers/event_pattern.h"
#include "consumers/group_plan.h"
#include "consumers/group_table.h"
#include "consumers/idle_members.h"
#include "consumers/options.h"
#include "consumers/record_memory.h"
#include "consumers/shard_reader.h"
#include "consumers/suspended_retries.h"
#include "model/backoff.h"
#include "monitoring/log_limiter.h"
#include "os/mutex.h"

namespace stator::consumers {

// What a member needs of whoever runs it. Called on any thread.
struct MemberServices {
  Connect connect;
  std::stop_token abort;                                         // nobody waits any more: events under way are given up, too
  std::function<void()> wake;                                    // Member::work() has something to do
  std::function<void(const std::string& text)> warn;             // a line for people
  std::function<void(const std::string& text)> print = nullptr;  // what a command said; null: nobody wants it
  // The ARNs of the streams to read, the newest first; null: those of the table that clients see.
  std::function<model::Result<std::vector<std::string>, ServiceError>(ClusterApi&)> streams = nullptr;
  // Whether the member's options are still those that the cluster has stored. True only if that has been confirmed during the
  // call. Null if they cannot change.
  std::function<bool(ClusterApi&)> is_current = nullptr;
  // Whether the group's owner may scan its table now. Null if the server checks each request.
  std::function<model::Result<void, ServiceError>()> may_scan = nullptr;
  std::string process = {};             // process_tag() of the node that runs the member, if one does
  IdleMembers* idle_members = nullptr;  // of that node
  std::shared_ptr<RecordMemory> memory = std::make_shared<RecordMemory>();
  std::shared_ptr<SuspendedRetries> suspended = std::make_shared<SuspendedRetries>();
};

// How a gap is logged and reported. `what`: "the records after ...".
std::string gap_problem(const std::string& what);

class ShardConsumer {
 public:
  struct Services {
    const GroupOptions& options;
    const std::vector<EventPattern>& filters;
    GroupStart start;
    const MemberServices& member;  // what it needs of whoever runs the member
    monitoring::LogLimiter& warnings;
    CallSlots& slots;
    std::function<bool()> may_deliver;  // false: others may have taken this member for dead
  };

  // `lease`: its own.
  ShardConsumer(Services services, ListedShard shard, ShardLease lease);
  ~ShardConsumer();

  // After the batch that is under way.
  void stop() { stop_.request_stop(); }
  // Until it is over.
  const ShardConsumer& wait();
  // Nothing of it goes on; only then lease() is the last word.
  bool over() const { return over_; }
  // Whether the shard can go to another member at once: it is still this one's, and no handler was left at work.
  bool can_be_released() const {
    const os::MutexLock lock(mutex_);
    return owned_ && !lease_.over() && open_events_ == 0;
  }
  ShardLease lease() const {
    const os::MutexLock lock(mutex_);
    return lease_;
  }

 private:
  struct Record {
    std::string sequence;
    std::string json;
    std::string key;       // the partition key's value
    std::string iterator;  // behind it; only a snapshot has one for each record
    double seconds = 0;
    bool done = false;  // lanes use it under mutex_
  };
  using Records = std::vector<Record*>;

  std::unique_ptr<RecordSource> new_reader(const ShardLease& lease);
  GroupTable::Done fix_positions(const std::vector<ShardLease>& leases, const std::string& position);
  bool is_snapshot() const { return shard_.id == ShardLease::kSnapshot; }

  void run();
  bool stopped() const { return stop_.stop_requested() || !owned_; }
  bool pause(std::chrono::milliseconds time);
  void warn(const std::string& text) const;
  void log_loss(const std::string& text) const;

  bool back_off(const Record& first, int64_t failures, std::chrono::milliseconds time);
  bool admit_page(size_t bytes);
  void fetch();
  void add(const api::json::Value& record);
  void collect();
  void hand_on();
  void hand_on(const Records& records);
  void hand_on_lane(const Records& lane);
  bool confirm_options();
  std::optional<Delivery> attempt(const Records& records);
  bool begin_event();
  void end_event(const Records& taken);
  Delivery send(const Records& records);
  bool report(const std::string& problem, ProblemCounts counts);
  bool count_loss(const std::string& problem, ProblemCounts counts);
  void count_gap(const std::string& problem);
  void give_up(const Records& records, const DropCause& cause);
  bool keep_failure(const std::string& line);
  void done(const Records& records);
  bool save_progress() REQUIRES(mutex_);
  bool save(std::string place, std::string iterator) REQUIRES(mutex_);
  void save_idle_position();
  GroupTable::Done announce_end();
  bool save_end();

  const Services services_;
  const ListedShard shard_;
  ShardLease lease_ GUARDED_BY(mutex_);
  bool lease_in_doubt_ GUARDED_BY(mutex_) = false;  // the last write of it has failed
  size_t open_events_ GUARDED_BY(mutex_) = 0;
  std::stop_source stop_;  // before client_, whose calls it ends
  const std::unique_ptr<ClusterApi> client_;
  GroupTable table_ GUARDED_BY(mutex_);
  const std::unique_ptr<RecordSource> reader_;
  model::Backoff<> read_backoff_;
  std::vector<std::unique_ptr<Record>> records_;  // read, in order; not all are done with
  size_t bytes_ = 0;
  RecordMemory::Part memory_{*services_.member.memory};
  size_t refused_bytes_ = 0;  // of the last page, if there was no room for it
  bool has_waited_ = false;   // for the room of the page that is being read
  mutable os::Mutex mutex_;
  std::atomic<bool> owned_{true}, over_{false};
  std::thread thread_;
};

}  // namespace stator::consumers
