// JournalService: a node's part in strongly consistent tables (docs/internals/strong_tables.md). It runs a JournalHost for each
// journal whose partition this node leads, passes the messages of other regions on to their voter, and takes the reads and writes
// of the partitions that this node leads through the journal.
//
// Thread-safe; no call blocks. Its lock is not held while another part of the node is called.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/partition/strong_access.h"
#include "actors/regions/journal_host.h"
#include "actors/runtime/job.h"
#include "monitoring/families.h"
#include "os/mutex.h"

namespace stator::actors {

// Of the messages of other regions that are on their way to a voter. More are dropped, and sent again.
inline constexpr size_t kJournalReceivedBytesMax = 64 * 1024 * 1024;
// Of clients' writes that are under way or queued behind another write to their item. More are refused.
inline constexpr size_t kStrongWritesMax = 8192;

class JournalService final : public StrongAccess, public std::enable_shared_from_this<JournalService> {
 public:
  // Must be owned by a shared_ptr: partitions may answer after it has stopped.
  explicit JournalService(JournalServices services) : services_(std::move(services)) {}

  // The job that starts, ticks and stops the voters. It must not run after the node has stopped.
  Job job();
  void stop();
  // Takes a request of kind kRaft.
  void receive(const std::string& from, const std::string& body, net::Reply reply);
  // Takes a request of kind kRelay.
  void relay(const std::string& from, const std::string& body, net::Reply reply);
  bool has_journals() { return !journals()->by_id.empty(); }
  void collect(monitoring::Scrape& out) const;

  void sync(const model::Table& table, JournalHost::Time deadline, Synced then) override;
  void write(StrongWrite write) override;
  void call_voter(const std::shared_ptr<PortSlot>& partition, const PartitionCall& call, net::Done done) override;

 private:
  struct Journal {
    std::shared_ptr<const model::Table> table;
    std::string name;  // of the table that holds it
    model::PartitionId partition;
  };
  struct Journals {
    std::map<model::TableId, Journal> by_id;               // by Replication::journal
    std::multimap<uint64_t, model::TableId> by_global_id;  // other regions choose these ids, so two may be alike
  };
  using Replied = net::UniqueFunction<void(api::Result<cluster::JournalReply>)>;
  struct Write;
  using WritePtr = std::shared_ptr<Write>;
  using Item = std::pair<model::TableId, std::string>;

  // Those that are running, as far as this node knows.
  std::shared_ptr<const Journals> journals();
  // The journal of an envelope that region `from` has brought; null unless that is a member. If `relayed`, another member wrote
  // it.
  static const Journal* journal_of(const Journals& running, const cluster::JournalAddress& address, const std::string& from,
                                   bool relayed);
  void deliver(const Journal& journal, std::string envelope, net::Reply reply);
  // Starts one if there is none. Null unless this node leads the partition.
  std::shared_ptr<JournalHost> host_of(const Journal& journal, const std::shared_ptr<PortSlot>& partition);
  void note_leader(model::TableId journal, const PartitionPort& port) REQUIRES(mutex_);
  void poll(JobTime now);
  void ask_voter(std::shared_ptr<api::JournalRequest> request, JournalHost::Time deadline, Replied then);

  // journal_writes.cpp
  void start_writes(WritePtr write);
  WritePtr dequeue(const Write& write);
  void attempt(const WritePtr& write);
  void evaluate(const WritePtr& write, raft::Index applied);
  void propose(const WritePtr& write, std::string entry, raft::Index applied);
  void fail(const WritePtr& write, api::Error error);
  void finish(const WritePtr& write, api::Result<api::Answer> result);

  const JournalServices services_;
  std::atomic<bool> stopped_{false};
  std::atomic<size_t> received_bytes_{0};
  std::atomic<uint64_t> conflicts_{0};

  mutable os::Mutex mutex_;
  std::weak_ptr<const cluster::ClusterState> state_ GUARDED_BY(mutex_);  // that journals_ is of
  std::shared_ptr<const Journals> journals_ GUARDED_BY(mutex_) = std::make_shared<const Journals>();
  std::map<model::TableId, std::shared_ptr<JournalHost>> hosts_ GUARDED_BY(mutex_);
  std::map<model::TableId, raft::Term> first_led_terms_ GUARDED_BY(mutex_);  // as in cluster::JournalStart
  // The tables that were or had been global when this process started. No voter can have forgotten anything of the others.
  std::optional<std::set<model::TableId>> older_tables_ GUARDED_BY(mutex_);
  uint64_t last_host_ GUARDED_BY(mutex_) = 0;
  std::map<Item, std::deque<WritePtr>> queues_ GUARDED_BY(mutex_);  // the first of each is under way
  size_t writes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::actors
