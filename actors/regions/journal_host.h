// JournalHost: runs one instance of a journal's voter (cluster/regions/journal_voter.h) on the node that leads the journal's
// partition, and carries out its outputs. It closes itself at the first save that fails; the next instance begins with what is
// stored.
//
// Thread-safe; no call blocks. Its lock is not held while another part of the node is called.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/partition/partition_port.h"
#include "actors/replica/disk_guard.h"
#include "actors/runtime/node_context.h"
#include "cluster/regions/journal_voter.h"
#include "net/regions/region_transport.h"
#include "os/fair_budget.h"
#include "os/mutex.h"
#include "storage/engine/reader_pool.h"
#include "storage/items/item_store.h"

namespace stator::actors {

inline api::Failure voter_is_elsewhere() { return api::not_leading("This node does not run the voter of the table's journal"); }

// Of the reads and proposals that wait at one voter. More are refused.
inline constexpr size_t kJournalCallsMax = 16'384;
inline constexpr size_t kJournalCallBytesMax = 64 * 1024 * 1024;
// So much of calls, and of received messages, is admitted even if the node's budget is used up.
inline constexpr size_t kJournalAssuredBytes = size_t{256} * 1024;

inline constexpr std::chrono::seconds kJournalMessageTimeout{3};

// All of it is there for as long as the node runs.
struct JournalServices {
  NodeContext& node;
  net::RegionTransport& transport;
  storage::ItemStore& items;
  storage::ReaderPool& readers;
  std::function<RoutesPtr()> routes;
  std::shared_ptr<os::FairBudget> memory;
  DiskGuard& disk;
};

// Routes a request of kJournalCall or kJournalRow to the leader of its partition.
void route_journal_request(NodeContext& node, std::shared_ptr<api::JournalRequest> request, net::CallContext context,
                           net::Done done);

// Whether messages may pass between this region and that one by way of a third. A detour makes up for a broken network, but
// not for a pairing that has ended, a refused handshake or a rehearsed cut.
bool may_relay_for(const std::vector<net::RegionReach>& reach, const std::string& region);

class JournalHost : public std::enable_shared_from_this<JournalHost> {
 public:
  using Time = std::chrono::steady_clock::time_point;
  struct Figures {
    std::string table;
    uint64_t entries = 0;
    bool leads = false;
  };

  // `table` is the strongly consistent one, or a witness's record of it. `number` is not 0, and unique in this process.
  // `first_led_term`: as in cluster::JournalStart; 0 if the table became global while this process ran.
  JournalHost(JournalServices services, std::shared_ptr<const model::Table> table, std::shared_ptr<PortSlot> partition,
              uint64_t number, raft::Term first_led_term);

  // Once. Calls wait until the voter's state has been read.
  void open();
  // Whether it is still the voter for this record of its table and this replica of the partition.
  bool serves(const model::Table& table, const PortSlot& partition) const;
  // Calls are answered with kNotLeading from now on.
  void close();

  // Of kJournalCall. The answer is a StaticAnswer with a cluster::JournalReply, or empty for an envelope.
  void call(const api::JournalRequest& request, Time deadline, net::Done done);
  // About once in a tick. `table`: its present record.
  void poll(const std::shared_ptr<const model::Table>& table, Time now);
  std::optional<Figures> figures() const;

 private:
  struct Call {
    net::Done done;
    Time deadline;
    size_t bytes = 0;
    std::optional<api::JournalRequest> early;  // it came before the voter was there
  };

  void load();
  void start(cluster::JournalState stored);
  std::string awaited_regions(const model::Table& table) REQUIRES(mutex_);
  void submit(cluster::JournalToken token, const api::JournalRequest& request) REQUIRES(mutex_);
  std::vector<net::Done> take_expired(Time now) REQUIRES(mutex_);
  net::Done take_call(cluster::JournalToken token) REQUIRES(mutex_);
  // Carries out the voter's outputs, unless another thread is doing so. Releases the lock meanwhile.
  void run() REQUIRES(mutex_);
  void count_memory() REQUIRES(mutex_);
  void carry_out(cluster::JournalOutputs& out);
  void send(uint16_t member, std::string envelope, const std::vector<net::RegionReach>& reach);
  void write_rows(api::JournalRequest::Kind kind, std::vector<model::RowWrite> rows, std::function<void()> then);
  void read_log(const raft::LogRead& read);
  void apply(const cluster::JournalWrite& write);
  void applied(const cluster::JournalWrite& write, const api::Result<api::Answer>& result);
  void raise_floors(model::Stamp floor);
  void report(const api::TypedCall& step);

  const JournalServices services_;
  const std::shared_ptr<const model::Table> table_;
  const std::shared_ptr<PortSlot> partition_;
  const raft::Term lead_term_;
  const raft::Term first_led_term_;
  const uint64_t number_;

  mutable os::Mutex mutex_;
  bool closed_ GUARDED_BY(mutex_) = false;
  bool running_ GUARDED_BY(mutex_) = false;
  std::optional<cluster::JournalVoter> voter_ GUARDED_BY(mutex_);
  std::map<cluster::JournalToken, Call> calls_ GUARDED_BY(mutex_);
  cluster::JournalToken last_token_ GUARDED_BY(mutex_) = 0;
  size_t call_bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t counted_bytes_ GUARDED_BY(mutex_) = 0;  // in the node's budget
  size_t unapplied_ GUARDED_BY(mutex_) = 0;        // writes of the voter's batch
  std::vector<cluster::JournalWrite> failed_ GUARDED_BY(mutex_);
  Time next_tick_ GUARDED_BY(mutex_);
  Time next_floor_ GUARDED_BY(mutex_);
  Time next_report_ GUARDED_BY(mutex_);
  Time next_damage_report_ GUARDED_BY(mutex_);
  Time next_unreadable_warning_ GUARDED_BY(mutex_);
  Time next_wait_warning_ GUARDED_BY(mutex_);
  Time next_rejoin_warning_ GUARDED_BY(mutex_);
  // An entry that is still to be applied is in a damaged file, and there is no other copy.
  bool cannot_apply_ GUARDED_BY(mutex_) = false;
  model::Stamp floor_ GUARDED_BY(mutex_);  // that the partitions have been sent
  std::optional<uint16_t> leader_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
