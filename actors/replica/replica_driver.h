// ReplicaDriver: the state of a partition actor in both of its roles (role.h). It hands inputs to a cluster::Replica and carries
// out what that asks for: the committer syncs, the applier writes, readers load, clients are answered. No decisions: those are the
// replica's. Only the actor's turns use it; never blocks.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "actors/replica/role.h"
#include "actors/replica/write_timer.h"
#include "actors/runtime/mailbox.h"
#include "actors/replica/replica_input.h"
#include "actors/replica/replica_snapshots.h"
#include "actors/replica/replica_memory.h"
#include "cluster/metadata/replica_condition.h"
#include "cluster/replica/replica.h"
#include "storage/items/applier.h"
#include "storage/log/committer.h"
#include "storage/engine/reader_pool.h"
#include "storage/store.h"

namespace stator::actors {

class ReplicaRoom;
class TurnQueue;
struct TurnPlace;

// Answers an input that came after the end: calls hear that they may be tried again.
void refuse(ReplicaInput&& input);

// Takes messages to the replicas of other nodes, or loses them. Any thread.
class MessageSender {
 public:
  virtual ~MessageSender() = default;
  virtual void send(model::PartitionId partition, uint32_t range_epoch,
                    std::vector<raft::Message> messages) = 0;
  // Messages may wait for this call, so that those of many replicas share a frame.
  virtual void flush() {}
};

// The node's parts that a replica works with. All outlive it.
struct ReplicaServices {
  storage::Store& store;
  storage::Committer& committer;
  storage::Applier& applier;
  storage::ReaderPool& readers;
  MessageSender* sender = nullptr;  // null in a cluster of one, as is the next
  SnapshotService* snapshots = nullptr;
  uint64_t collection_bytes_max = model::kItemCollectionSizeMax;  // cluster::ItemMachine's
  uint32_t formats_max = cluster::kLogFormatVersion;  // cluster::ReplicaConfig's
  raft::Index log_cut_entries_min = 0;                // likewise; 0: its default
  std::shared_ptr<NodeMemory> memory = std::make_shared<NodeMemory>();  // shared by the node's replicas
  std::shared_ptr<ReplicaRoom> room = nullptr;        // this replica's; null for the metadata group, which never pauses
};

// What a partition holds after the split at `index`.
struct NewRange {
  raft::Index index = 0;
  model::KeyRange range;
  uint32_t epoch = 0;
};

// What a replica tells its owner. The references are valid during the call only.
namespace event {
// Comes before any message of the new term is sent.
struct RoleChanged {
  const raft::SoftState& soft;
};
// The replica has begun or ceased to serve.
struct ServingChanged {};
// The state machine publishes something new. Comes before the Applied that includes it.
struct StateChanged {};
// Rows are in items/. Comes before the reads and responses that depend on them.
struct Applied {
  std::span<const NewRange> splits = {};               // among the entries, in their order
  const storage::PartitionState* installed = nullptr;  // if a snapshot has replaced the rows, which are in another space now
};
// Only this event tells that the replica no longer serves alone, as when a second voter has joined.
struct TurnEnded {
  bool has_leader_contact = false;  // in this turn
  bool ticked = false;              // likewise
  raft::Index committed = 0;        // the highest commit index that it has, or that a leader has told
  bool is_voter = false;
  model::ReplicaId leader = {};
  bool is_awake = false;
  bool serves_alone = false;
};
// The replica has stopped for good. Comes before its clients get their errors.
struct Failed {
  const std::string& why;
};
// The last event.
struct Closed {
  const storage::PartitionState& state;
};
}  // namespace event
using ReplicaEvent = std::variant<event::RoleChanged, event::ServingChanged, event::StateChanged, event::Applied,
                                  event::TurnEnded, event::Failed, event::Closed>;

// What the owner gives a leader for its term. Both are null in the metadata group.
struct OwnedForTerm {
  std::unique_ptr<Upkeep> upkeep = nullptr;
  std::shared_ptr<void> listing = nullptr;  // in LedPartitions
};

// All calls come from the thread that runs the replica's turn, one at a time.
class ReplicaOwner {
 public:
  virtual ~ReplicaOwner() = default;
  virtual void handle(const cluster::Replica& replica, const ReplicaEvent& event) = 0;
  // Whether it wants event::TurnEnded, which costs a little in each turn. It is asked once.
  virtual bool follows_turns() const { return true; }
  // The replica has won an election.
  virtual OwnedForTerm begin_term(cluster::Replica& /*replica*/) { return {}; }
};

class ReplicaDriver {
 public:
  // `state` is the partition's state row as of the replica's applied index.
  ReplicaDriver(ReplicaServices services, storage::PartitionState state,
                std::shared_ptr<ReplicaMailbox> mailbox, std::unique_ptr<cluster::Replica> replica,
                std::unique_ptr<ReplicaOwner> owner);
  // Answers everything that still waits.
  ~ReplicaDriver();

  // Changes the actor's behaviour, and returns the new role. The term is that of a leader, or 0 for a follower.
  using Become = std::function<std::unique_ptr<Role>(raft::Term)>;
  using InputHandler = std::function<void(ReplicaInput&, uint64_t now)>;

  // The replica begins as a follower.
  void start(Become become);
  // One turn: gives what the mailbox holds to `handle`, and then carries out what follows from it. Returns false, and keeps the
  // inputs for the next call, if they bring large items (long_inputs.h) and `may_be_long` is false.
  [[nodiscard]] bool drain(const InputHandler& handle, bool may_be_long);

  // The inputs that both roles take.
  void handle(RowsLoaded& loaded, uint64_t now);
  void handle(Persisted& persisted, uint64_t now);
  void handle(Applied& applied, uint64_t now);
  void handle(LogLoaded& loaded, uint64_t now);
  void handle(ItemsSynced& synced, uint64_t now);
  void handle(Configure& configure, uint64_t now);
  void handle(Tick& tick, uint64_t now);
  void handle(PeerLost& lost, uint64_t now);
  void handle(Reconfigure& group, uint64_t now);
  void handle(BeReluctant& wish, uint64_t now);
  void handle(NodeHung&, uint64_t now);
  void handle(Room&, uint64_t now);
  void handle(Run& run, uint64_t now);

  // --- For the roles

  // The driver keeps the client until the replica has its result. REQUIRES: the replica serves.
  void submit(WriteCall& call, uint64_t now);
  void submit(ReadCall& call, uint64_t now);
  void submit(MetadataCall& call, uint64_t now);
  void step(raft::Message message, uint64_t now);
  void heard_from_leader(bool has_contact, raft::Index commit);
  OwnedForTerm begin_term() { return owner_->begin_term(*replica_); }
  // Stops the replica for good.
  void fail(const std::string& why);

  bool has_failed() const { return failed_; }
  cluster::Replica& replica() { return *replica_; }
  const ReplicaServices& services() const { return services_; }
  const std::shared_ptr<ReplicaMailbox>& mailbox() const { return mailbox_; }
  storage::ReplicaAddress address() const { return address_; }
  model::SpaceId space() const { return state_.space; }
  os::WorkClock::time_point turn_began() const { return timer_.now(); }
  // Null for group 0, which must never wait for tables, and after a failure.
  ReplicaMemory* memory() { return memory_ ? &*memory_ : nullptr; }

 private:
  struct Writer {
    net::Done done;
    WriteTimer::Watch watch = {};
  };
  // A call that the replica holds, by its token.
  using Client = std::variant<Writer, ReadCall>;

  void tell(const ReplicaEvent& event) const { owner_->handle(*replica_, event); }
  void take_inputs();
  // Returns false as drain() does.
  bool handle_inputs(const InputHandler& handle, bool may_be_long);
  cluster::Token add_client(Client client);
  TurnPlace place_after_disk() const;
  void end_turn();
  void change_role(const raft::SoftState& soft);
  void carry_out(cluster::ReplicaOutputs& out);
  void persist(std::vector<cluster::PersistWork> works);
  void apply(std::vector<cluster::ApplyWork> works);
  void create_half(cluster::NewHalf half, storage::ApplyBatch& batch);
  void load(std::vector<cluster::RowLoad> loads);
  void load_for_next_turn(std::vector<cluster::RowLoad> loads);
  void load_rest(std::vector<cluster::RowLoad> loads);
  void load(cluster::RequestLoad load);
  void pace_log_read(const raft::LogRead& read);
  void read_log(const raft::LogRead& read);
  void start_log_read(const raft::LogRead& read, const os::MemoryLeasePtr& lease);
  void start_read(cluster::Token token);
  void cut_log(const cluster::LogCut& cut);
  void cut_log(const storage::LogBase& base);
  ReplicaSnapshots::Hooks snapshot_hooks();
  void submit_stalled();
  void answer(cluster::Answered answered);
  void abandon_clients();

  const ReplicaServices services_;
  storage::PartitionState state_;
  const storage::ReplicaAddress address_;
  const std::shared_ptr<ReplicaMailbox> mailbox_;
  const std::unique_ptr<cluster::Replica> replica_;
  const std::unique_ptr<ReplicaOwner> owner_;
  const bool owner_follows_turns_ = owner_->follows_turns();

  std::vector<ReplicaInput> inputs_;
  std::unordered_map<cluster::Token, Client> clients_;
  cluster::Token next_token_ = 1;
  WriteTimer timer_{services_.sender != nullptr};
  std::optional<ReplicaMemory> memory_;
  std::deque<storage::Submission> stalled_log_;  // the committer's queue was full
  std::vector<cluster::Answered> early_answers_;  // they wait until that is empty
  std::deque<std::pair<storage::ApplyBatch, storage::Applied>> stalled_apply_;
  std::vector<cluster::PersistWork> held_;  // behind an install
  std::vector<raft::LogRead> paced_reads_;  // they wait for the background budget, as one
  ReplicaSnapshots snapshots_;
  uint64_t submitted_id_ = 0;  // the newest persist id that went to the committer's queue
  storage::ChangesId old_changes_;  // of before the install under way
  raft::Index items_synced_ = 0;
  raft::Index applied_ = 0;  // as the replica was told
  std::vector<NewRange> new_ranges_;  // of splits that are being applied
  event::TurnEnded turn_;  // filled in during the turn
  Become become_;
  std::unique_ptr<Role> role_;  // null only before start()
  raft::Term lead_term_ = 0;  // of that role
  std::shared_ptr<TurnQueue> home_;  // of the last HTTP thread that ran a turn, unless a long turn came later
  bool failed_ = false;
  bool started_ = false;  // the first turn has outputs without any input
};

}  // namespace stator::actors
