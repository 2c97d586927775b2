// Inputs to the replica, and its outputs carried out.
#include "actors/replica/replica_driver.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "actors/replica/admission.h"
#include "actors/replica/long_inputs.h"
#include "actors/replica/replica_room.h"
#include "actors/replica/row_loader.h"
#include "actors/replica/store_view.h"
#include "actors/replica/turn_pass.h"
#include "actors/runtime/clock.h"
#include "actors/runtime/exceptions.h"
#include "cluster/items/item_machine.h"
#include "monitoring/log_limiter.h"
#include "storage/items/shared_space.h"

namespace stator::actors {
namespace {

// Long after the last write all requests are too old to be remembered (cluster::Replica::items_synced).
static_assert(storage::ApplierLimits{}.last_sync > std::chrono::microseconds(cluster::kRequestIdRetentionMicros));

// Nearly all rows are keyed by items, and lie under those keys.
std::string own_row_key(const storage::PartitionState& state, cluster::RowWrite& row) {
  if (row.kind == model::RowKind::kItem || !state.lineage.parent) return std::move(row.key);
  return storage::stored_key(state, row.kind, row.key);
}

// Whether the table may have begun to keep its writes in the change log with this work.
bool may_begin_history(const cluster::ApplyWork& work, cluster::Replica& replica) {
  const model::Table* table = static_cast<const cluster::ItemMachine&>(replica.machine()).table();
  return table != nullptr && (table->archived || table->global()) &&
         std::ranges::find(work.rows, model::RowKind::kSchema, &cluster::RowWrite::kind) != work.rows.end();
}

api::Error not_here(const char* why) { return api::not_leading(why).error; }

void push_result(ReplicaMailbox& mailbox, ReplicaInput result, const TurnPlace& place) {
  if (mailbox.push_quietly(std::move(result))) TurnPass::wake(mailbox, place);
}

constexpr size_t kLogReadBytesMax = size_t{1} << 20U;
// If its followers were quicker, a leader applies its entry in the turn after its sync. So few bytes do not delay the committer.
constexpr uint64_t kSmallProposalBytes = 2048;

}  // namespace

void refuse(ReplicaInput&& input) {
  api::Error error = not_here("The partition is not served by this node");
  if (auto* write = std::get_if<WriteCall>(&input)) write->done(api::Failure(std::move(error)));
  if (auto* read = std::get_if<ReadCall>(&input)) read->job(&error);
  if (auto* metadata = std::get_if<MetadataCall>(&input)) metadata->done(api::Failure(std::move(error)));
  if (auto* written = std::get_if<AwaitIndexes>(&input)) written->answer();
}

ReplicaDriver::ReplicaDriver(ReplicaServices services, storage::PartitionState state,
                             std::shared_ptr<ReplicaMailbox> mailbox,
                             std::unique_ptr<cluster::Replica> replica, std::unique_ptr<ReplicaOwner> owner)
    : services_(services),
      state_(std::move(state)),
      address_{state_.partition, state_.replica},
      mailbox_(std::move(mailbox)),
      replica_(std::move(replica)),
      owner_(std::move(owner)),
      snapshots_(services_.store, services_.applier, services_.snapshots, address_, mailbox_, *replica_,
                 snapshot_hooks()) {
  if (address_.partition) memory_.emplace(services_.memory, *replica_, mailbox_);
}

ReplicaSnapshots::Hooks ReplicaDriver::snapshot_hooks() {
  ReplicaSnapshots::Hooks hooks;
  hooks.apply = [this](storage::ApplyBatch batch, storage::Applied applied) {
    stalled_apply_.emplace_back(std::move(batch), std::move(applied));
    submit_stalled();
  };
  hooks.commit = [this](storage::Submission submission) {
    stalled_log_.push_back(std::move(submission));
    submit_stalled();
  };
  hooks.switched = [this](const storage::PartitionState& state) {
    // A replica that had applied nothing has a space that no state row names.
    if (state_.applied.index == 0) services_.store.items().abandon_space(state_.space);
    old_changes_ = storage::changes_of(state_);
    state_ = state;
    new_ranges_.clear();
    tell(event::Applied{.installed = &state_});
  };
  hooks.installed = [this](uint64_t id) {
    submitted_id_ = id;
    // The state that names another one is durable.
    (void)services_.readers.try_submit([&changes = services_.store.changes(), old = old_changes_] { (void)changes.remove(old); });
    persist(std::exchange(held_, {}));
  };
  hooks.fail = [this](const std::string& why) { fail(why); };
  return hooks;
}

ReplicaDriver::~ReplicaDriver() {
  mailbox_->close();
  for (ReplicaInput& input : inputs_) refuse(std::move(input));
  abandon_clients();
  role_.reset();
  tell(event::Closed{state_});
}

void ReplicaDriver::start(Become become) {
  become_ = std::move(become);
  role_ = become_(0);
}

// Answers all that waits, where nothing more will happen to it here.
void ReplicaDriver::abandon_clients() {
  auto clients = std::exchange(clients_, {});
  for (auto& [token, client] : clients) {
    // A write may be in the log: whether it is, the next start decides.
    if (auto* writer = std::get_if<Writer>(&client)) {
      writer->done(api::internal_error(
          "The partition stopped on this node; the outcome of this request is not known"));
    } else {
      api::Error error = not_here("The partition stopped on this node");
      std::get<ReadCall>(client).job(&error);
    }
  }
}

void ReplicaDriver::take_inputs() {
  if (inputs_.empty()) {
    mailbox_->take(inputs_);
  } else {
    std::vector<ReplicaInput> more;
    mailbox_->take(more);
    std::ranges::move(more, std::back_inserter(inputs_));
  }
}

bool ReplicaDriver::handle_inputs(const InputHandler& handle, bool may_be_long) {
  if (!may_be_long && std::ranges::any_of(inputs_, is_long_input)) return false;
  timer_.begin_turn(os::WorkClock::now());
  uint64_t now = wall_clock_micros();
  for (ReplicaInput& input : inputs_) handle(input, now);
  inputs_.clear();
  return true;
}

bool ReplicaDriver::drain(const InputHandler& handle, bool may_be_long) {
  take_inputs();
  if (std::exchange(started_, true) && inputs_.empty()) return true;
  if (const TurnPass* pass = TurnPass::current(); pass == nullptr) {
    home_ = nullptr;
  } else if (pass->home() && pass->home() != home_) {
    home_ = pass->home();
  }
  if (!handle_inputs(handle, may_be_long)) return false;
  // Rows that this thread loads itself are in the mailbox at once. Their writes join this turn's entry instead of waiting for
  // its commit, and the entry makes a commit notice unnecessary.
  if (std::vector<cluster::RowLoad> loads = replica_->take_loads(); !loads.empty()) {
    load(std::move(loads));
    take_inputs();
    if (!handle_inputs(handle, may_be_long)) return false;
  }
  const uint64_t now = wall_clock_micros();
  for (;;) {
    cluster::ReplicaOutputs out = replica_->take_outputs(now);
    if (out.empty()) break;
    const bool is_final = out.only_replicates();  // then nothing is fed back into the replica
    carry_out(out);
    if (is_final) break;
    if (out.serving.value_or(false)) role_->begin_serving(now);
  }
  if (replica_->failure() && !failed_) {
    fail(std::string(cluster::log_entry_error_text(replica_->failure()->error)) + " at index " +
         std::to_string(replica_->failure()->index));
  }
  STATOR_ASSERT(failed_ || replica_->leads() == (lead_term_ != 0), "a turn ends in the behaviour of Raft's role");
  if (failed_) memory_.reset();  // it would never give its part back
  // A snapshot needs a moment without a new block to begin.
  if (memory_) memory_->end_turn(snapshots_.is_opening_again());
  role_->end_turn();
  if (owner_follows_turns_) end_turn();
  return true;
}

void ReplicaDriver::end_turn() {
  turn_.committed = std::max(turn_.committed, replica_->node().commit_index());
  turn_.is_voter = raft::is_voter(replica_->node().membership(), address_.replica);
  turn_.leader = replica_->leader();
  turn_.is_awake = !replica_->resting();
  turn_.serves_alone = replica_->serves_alone();
  tell(turn_);
  turn_.has_leader_contact = turn_.ticked = false;
}

// --- inputs
// -----------------------------------------------------------------------------------------------------------

cluster::Token ReplicaDriver::add_client(Client client) {
  STATOR_ASSERT(lead_term_ != 0 && replica_->serving(), "only a leader that serves takes requests");
  clients_.emplace(next_token_, std::move(client));
  return next_token_++;
}

void ReplicaDriver::submit(WriteCall& call, uint64_t now) {
  const cluster::Token token = add_client(Writer{std::move(call.done), timer_.watch(std::move(call.ticket.trace))});
  cluster::Command command{token, std::move(call.action), call.id, call.repeated};
  command.attempt = call.attempt;
  command.refusal = std::move(call.refusal);
  replica_->submit(std::move(command), now);
}

void ReplicaDriver::submit(ReadCall& call, uint64_t now) {
  call.ticket.enter(model::RequestPhase::kReplication, timer_.now());
  const raft::ReadVoucher voucher = call.voucher;
  replica_->read(add_client(std::move(call)), now, voucher);
}

void ReplicaDriver::submit(MetadataCall& call, uint64_t now) {
  replica_->submit({add_client(Writer{std::move(call.done)}), cluster::action::Metadata{std::move(call.command)}}, now);
}

void ReplicaDriver::handle(RowsLoaded& loaded, uint64_t now) {
  timer_.set_loading(loaded.more_on_disk);
  for (LoadedRow& row : loaded.rows) {
    if (row.row.ok()) {
      replica_->row_loaded(row.load.key, row.load.load, std::move(*row.row), now, row.collection_bytes);
    } else {
      replica_->row_load_failed(row.load.key, row.load.load, row.row.error());
    }
  }
}

void ReplicaDriver::handle(Persisted& persisted, uint64_t now) {
  if (persisted.error) return fail(persisted.error->text());
  timer_.sync_finished(persisted.id);
  replica_->persisted(persisted.id, now);
}

void ReplicaDriver::handle(Applied& applied, uint64_t now) {
  if (applied.error) return fail(applied.error->text());
  if (applied.index <= applied_) return;  // a later batch was applied at once, and was told first
  applied_ = applied.index;
  replica_->applied(applied.index, now);
  snapshots_.applied();
  const auto later = std::ranges::upper_bound(new_ranges_, applied.index, {}, &NewRange::index);
  tell(event::Applied{.splits = {new_ranges_.begin(), later}});
  new_ranges_.erase(new_ranges_.begin(), later);
  role_->observe();
}

void ReplicaDriver::handle(ItemsSynced& synced, uint64_t now) {
  items_synced_ = std::max(items_synced_, synced.index);
  auto log = services_.store.log().state(address_);
  if (services_.room) replica_->set_tight_log_bytes(services_.room->tight_log_bytes());
  replica_->items_synced(items_synced_, now, log ? log->bytes : 0);
}

void ReplicaDriver::handle(Configure& configure, uint64_t now) { replica_->configure(configure.table, now); }
void ReplicaDriver::handle(Tick& tick, uint64_t now) {
  if (failed_) return;  // its heartbeats would keep the others from electing a leader that works
  for (uint32_t i = 0; i < tick.count; ++i) replica_->tick(now);
  snapshots_.tick(tick.count);
  turn_.ticked = true;
  if (!timer_.take_due_update()) return;
  for (auto& [token, client] : clients_) {
    if (auto* writer = std::get_if<Writer>(&client)) timer_.update(writer->watch);
  }
}
void ReplicaDriver::step(raft::Message message, uint64_t now) {
  const model::ReplicaId from = message.from;
  const raft::Violation violation = replica_->step(std::move(message), now);
  if (violation == raft::Violation::kNone) [[likely]] return;
  static monitoring::LogLimiter limiter;
  limiter.log_error("a message is dropped, because a replica {} partition={} replica={} leader={} term={}",
                    raft::describe_violation(violation), address_.partition.value, from.value, replica_->leader().value,
                    replica_->node().term());
}
void ReplicaDriver::heard_from_leader(bool has_contact, raft::Index commit) {
  turn_.has_leader_contact = has_contact;
  turn_.committed = std::max(turn_.committed, commit);
}
void ReplicaDriver::handle(PeerLost& lost, uint64_t now) {
  replica_->peer_connection_lost(lost.replica, now);
}
void ReplicaDriver::handle(Reconfigure& group, uint64_t now) {
  replica_->write_version(group.active_version);
  if (group.term != 0) replica_->reconfigure(group.members, group.term, now);
}
void ReplicaDriver::handle(BeReluctant& wish, uint64_t) { replica_->set_reluctant(wish.reluctant); }
// The replica answers its tokens if the disk comes back, so they stay, with callbacks that do nothing.
void ReplicaDriver::handle(NodeHung&, uint64_t) {
  if (replica_->leads()) return;  // there is nobody else to retry with
  decltype(clients_) ignored;
  for (const auto& [token, client] : clients_) {
    if (std::holds_alternative<Writer>(client)) ignored.emplace(token, Writer{[](api::Result<api::Answer>) {}});
    if (std::holds_alternative<ReadCall>(client)) ignored.emplace(token, ReadCall{.job = [](const api::Error*) {}});
  }
  abandon_clients();
  clients_ = std::move(ignored);
}
void ReplicaDriver::handle(Room&, uint64_t) { submit_stalled(); }
void ReplicaDriver::handle(Run& run, uint64_t) { run.function(); }

// --- outputs
// ----------------------------------------------------------------------------------------------------------

void ReplicaDriver::change_role(const raft::SoftState& soft) {
  tell(event::RoleChanged{soft});
  const raft::Term term = soft.role == raft::Role::kLeader ? soft.term : 0;
  if (std::exchange(lead_term_, term) == term) return;
  role_.reset();  // a leader's upkeep ends before that of the next term begins
  role_ = become_(term);
}

void ReplicaDriver::carry_out(cluster::ReplicaOutputs& out) {
  if (out.soft_state) change_role(*out.soft_state);
  if (out.serving || out.state_changed) role_->observe();
  if (out.serving) tell(event::ServingChanged{});
  // Sent first: the others work while this one syncs.
  if (!out.messages.empty()) {
    STATOR_ASSERT(services_.sender != nullptr, "a cluster of one has no peers");
    services_.sender->send(address_.partition, state_.applied.range_epoch, std::move(out.messages));
    TurnPass::start_soon(services_.sender, nullptr);
  }
  STATOR_ASSERT(out.early_answers.empty() || !out.persist.empty(), "an early answer comes with its entry");
  std::ranges::move(out.early_answers, std::back_inserter(early_answers_));
  persist(std::move(out.persist));
  // Before anyone hears that it is applied.
  if (out.state_changed) tell(event::StateChanged{});
  apply(std::move(out.apply));
  for (const raft::SnapshotClose& close : out.snapshot_closes) snapshots_.close(close);
  for (const raft::SnapshotRequest& request : out.snapshot_requests) snapshots_.request(request);
  if (out.snapshot_abandoned) snapshots_.abandon();
  for (raft::SnapshotPiece& piece : out.snapshot_pieces) snapshots_.store(std::move(piece));
  if (!out.loads.empty()) load_for_next_turn(std::move(out.loads));
  for (cluster::RequestLoad& wanted : out.request_loads) load(std::move(wanted));
  for (const raft::LogRead& read : out.log_reads) pace_log_read(read);
  for (cluster::Token token : out.reads) start_read(token);
  for (cluster::Answered& answered : out.answers) answer(std::move(answered));
  if (out.cut_log) cut_log(*out.cut_log);
}

// A leader's next turn responds to clients, which their HTTP thread can do without another hand-over.
TurnPlace ReplicaDriver::place_after_disk() const { return {.queue = lead_term_ != 0 ? home_ : nullptr}; }

void ReplicaDriver::persist(std::vector<cluster::PersistWork> works) {
  for (cluster::PersistWork& work : works) {
    if (snapshots_.installing()) {
      held_.push_back(std::move(work));
      continue;
    }
    if (work.install) {
      snapshots_.install(std::move(work));
      continue;
    }
    uint64_t bytes = 0;
    for (const raft::Entry& entry : work.entries) bytes += entry.data ? entry.data->size() : 0;
    if (CommitWait* wait = role_->commit_wait(); wait && !wait->is_timing() && !work.entries.empty())
      wait->proposed(work.entries.back().index, bytes, os::WorkClock::now());
    storage::Submission submission;
    submission.update.replica = address_;
    submission.update.hard_state = work.hard_state;
    submission.update.entries = std::move(work.entries);
    submission.awaits_company = !early_answers_.empty();
    submitted_id_ = work.id;
    timer_.sync_started(work.id);
    TurnPlace place = place_after_disk();
    // After its sync a follower usually only acknowledges, and a leader only goes on waiting for that. Either takes the committer
    // less time than waking a thread.
    const bool is_short = lead_term_ == 0 || (bytes <= kSmallProposalBytes && !replica_->serves_alone());
    place.here = is_short && TurnPass::current() && services_.sender && address_.partition;
    submission.committed = [mailbox = mailbox_, id = work.id, place = std::move(place)](const storage::Result<void>& result) {
      push_result(*mailbox, Persisted{id, result.ok() ? std::nullopt : std::optional(result.error())}, place);
    };
    stalled_log_.push_back(std::move(submission));
  }
  if (!stalled_log_.empty()) submit_stalled();
}

void ReplicaDriver::apply(std::vector<cluster::ApplyWork> works) {
  bool begins_history = false;
  for (cluster::ApplyWork& work : works) {
    if (address_.partition && may_begin_history(work, *replica_)) begins_history = true;
    const bool split = state_.applied.range_epoch != work.state.range_epoch;
    state_.applied = std::move(work.state);
    const cluster::AppliedState& now = state_.applied;
    if (CommitWait* wait = role_->commit_wait()) wait->committed(now.index, timer_.now());
    if (split) new_ranges_.push_back({now.index, now.range, now.range_epoch});
    storage::ApplyBatch batch;
    batch.state = state_;
    // The machine is as of the last of these.
    batch.state.without_locks = &work == &works.back() && address_.partition &&
                                static_cast<const cluster::ItemMachine&>(replica_->machine()).locks().empty();
    batch.entries = std::move(work.entries);
    batch.rows.reserve(work.rows.size());
    for (cluster::RowWrite& row : work.rows)
      batch.rows.push_back({row.kind, own_row_key(state_, row), std::move(row.value)});
    for (cluster::NewHalf& half : work.new_halves) create_half(std::move(half), batch);
    storage::Result<void> outcome;
    if (stalled_apply_.empty() && services_.applier.try_apply_now(batch, outcome)) {
      Applied applied{now.index, outcome.ok() ? std::nullopt : std::optional(outcome.error())};
      handle(applied, wall_clock_micros());
      continue;
    }
    auto applied = [mailbox = mailbox_, index = now.index, place = place_after_disk()](const storage::Result<void>& result) {
      push_result(*mailbox, Applied{index, result.ok() ? std::nullopt : std::optional(result.error())}, place);
    };
    stalled_apply_.emplace_back(std::move(batch), std::move(applied));
  }
  if (!stalled_apply_.empty()) submit_stalled();
  if (!begins_history) return;
  // A start copies all writes after the log's items-synced mark into the change log, so the mark has to pass the earlier ones.
  const auto record = [this, accepted = stalled_apply_.empty() ? state_.applied.index : applied_] {
    if (failed_ || snapshots_.installing()) return;
    items_synced_ = std::max(items_synced_, accepted);
    cut_log(storage::LogBase{});
  };
  services_.applier.request_sync([mailbox = mailbox_, record](const auto& synced) {
    if (synced.ok()) mailbox->push(Run{record});
  });
}

// The new half of a split shares the space, and begins in the same batch. Not where the store knows more of it already.
void ReplicaDriver::create_half(cluster::NewHalf half, storage::ApplyBatch& batch) {
  if (services_.store.items().holds(half.partition)) return;
  if (services_.store.log().minimum_replica(half.partition) > half.replica) return;
  storage::PartitionState state;
  state.partition = half.partition;
  state.replica = half.replica;
  state.table = state_.table;
  state.space = state_.space;
  state.changes = state_.space.value;
  state.lineage = {state_.partition, half.state.index};
  state.applied = std::move(half.state);
  for (cluster::RowWrite& row : half.rows)
    batch.rows.push_back({row.kind, own_row_key(state, row), std::move(row.value)});
  batch.created.push_back(std::move(state));
}

// Offers what waits to the committer and the applier, in order, as far as they take it.
void ReplicaDriver::submit_stalled() {
  auto again = [mailbox = mailbox_] { mailbox->push(Room{}); };
  if (!stalled_log_.empty()) {
    while (!stalled_log_.empty() && services_.committer.try_queue(stalled_log_.front())) stalled_log_.pop_front();
    TurnPass::start_soon(nullptr, &services_.committer);
  }
  if (!stalled_log_.empty()) services_.committer.when_room(again);
  if (stalled_log_.empty() && !early_answers_.empty()) {
    for (cluster::Answered& answered : std::exchange(early_answers_, {})) answer(std::move(answered));
  }
  while (!stalled_apply_.empty() &&
         services_.applier.try_apply(stalled_apply_.front().first, stalled_apply_.front().second)) {
    stalled_apply_.pop_front();
  }
  if (!stalled_apply_.empty()) services_.applier.when_room(again);
}

// The marker goes into the log before the log is cut, in one synced batch (docs/internals/protocols.md, protocol 1).
// The term is read on a reader's thread, since it may lie on disk.
void ReplicaDriver::cut_log(const cluster::LogCut& cut) {
  storage::LogBase base{cut.index, 0, cut.membership};
  bool accepted = services_.readers.try_submit(
      [this, mailbox = mailbox_, &log = services_.store.log(), address = address_, base]() mutable {
        auto term = log.term(address, base.index);
        if (!term.ok()) return spdlog::debug("the log is cut later: {}", term.error().text());
        base.term = *term;
        mailbox->push(Run{[this, base] { cut_log(base); }});
      });
  if (!accepted) spdlog::debug("the log is cut later: the readers are busy");
}

// An empty base cuts nothing, and only records the mark.
void ReplicaDriver::cut_log(const storage::LogBase& base) {
  storage::Submission submission;
  submission.update.replica = address_;
  submission.update.items_synced = items_synced_;
  if (base.index != 0) submission.update.cut = base;
  // Where it shares a sync with the writes before it, its callback is the only one, and stands for theirs.
  submission.committed = [mailbox = mailbox_, id = submitted_id_](const storage::Result<void>& result) {
    if (id != 0) mailbox->push(Persisted{id, result.ok() ? std::nullopt : std::optional(result.error())});
  };
  stalled_log_.push_back(std::move(submission));
  submit_stalled();
}

void ReplicaDriver::answer(cluster::Answered answered) {
  auto client = clients_.extract(answered.token);
  if (failed_) return;  // answered when this replica failed
  STATOR_ASSERT(!client.empty(), "a token is answered once");
  if (auto* writer = std::get_if<Writer>(&client.mapped())) {
    timer_.update(writer->watch);
    const CommitWait* wait = role_->commit_wait();
    if (wait && writer->watch.trace) writer->watch.trace->add_wait(wait->since(writer->watch.arrival));
    run_request_step(writer->watch.trace != nullptr, [&] { writer->done(std::move(answered.result)); });
    return;
  }
  STATOR_ASSERT(!answered.result.ok(), "a read is answered by its job, or with an error");
  std::get<ReadCall>(client.mapped()).job(&answered.result.error());
}

void ReplicaDriver::fail(const std::string& why) {
  if (std::exchange(failed_, true)) return;
  spdlog::critical("partition {} stops on this node: {}", address_.partition.value, why);
  tell(event::Failed{why});  // before anyone is answered: who asks then sees a node that is not ready
  abandon_clients();
}

// --- loads of rows from the disk

// On this thread, where it has time, while rows are small and come out of memory; else on a reader's.
void ReplicaDriver::load(std::vector<cluster::RowLoad> loads) {
  const auto& machine = static_cast<const cluster::ItemMachine&>(replica_->machine());
  const auto loader = std::make_shared<RowLoader>(services_.store.items(), services_.readers, services_.memory->rows);
  // A decided transaction cannot be refused, so the items that transactions hold are loaded however much memory is in use.
  if (const cluster::Locks& locks = machine.locks(); !locks.empty()) {
    for (const cluster::RowLoad& load : loads) {
      if (locks.find(load.key) != nullptr) loader->required.insert(load.load);
    }
  }
  const model::Table* table = machine.table();
  loader->partition = address_.partition;
  loader->space = state_.space;
  loader->table = state_.table;
  loader->tombstones = table == nullptr || table->replication || table->index_of;
  loader->mailbox = mailbox_;
  loader->load_rest = [this](RowLoader::Loads rest) { load_rest(std::move(rest)); };
  timer_.set_loading(true);
  if (TurnPass::current())
    (void)services_.readers.try_here([&loader, &loads] { loader->run(loads, RowLoader::Place::kInTurn); }, loads.size());
  if (!loads.empty()) loader->submit(std::move(loads), RowLoader::Place::kReader);
}

// Leaves out the rows of commands that have been refused meanwhile.
void ReplicaDriver::load_rest(std::vector<cluster::RowLoad> loads) {
  const cluster::Overlay& overlay = static_cast<const cluster::ItemMachine&>(replica_->machine()).overlay();
  std::erase_if(loads, [&](const cluster::RowLoad& load) { return !overlay.expects(load.key, load.load); });
  if (!loads.empty()) load_for_next_turn(std::move(loads));
}

void ReplicaDriver::load_for_next_turn(std::vector<cluster::RowLoad> loads) {
  load(std::move(loads));
  mailbox_->wake();
}

void ReplicaDriver::load(cluster::RequestLoad load) {
  auto wanted = std::make_shared<const cluster::RequestLoad>(std::move(load));
  const bool accepted = services_.readers.try_submit(
      [this, wanted, mailbox = mailbox_, &items = services_.store.items(), partition = address_.partition, space = state_.space,
       &readers = services_.readers, table = state_.table] {
        StoreView view(items, partition, space);
        view.yield_to(readers, table);
        auto found = std::make_shared<std::optional<api::Result<api::Answer>>>(
            cluster::find_answer(*wanted, [&view](model::RowKind kind, const std::string& key) { return view.row(kind, key); }));
        mailbox->push(
            Run{[this, wanted, found] { replica_->request_loaded(wanted->load, std::move(*found), wall_clock_micros()); }});
      },
      {model::WorkClass::kItem, state_.table.value});
  if (accepted) return;
  const api::Error error = shed_work(services_.readers, {}, model::ShedReason::kOverloaded);
  replica_->request_loaded(wanted->load, api::Failure(error), wall_clock_micros());
}

void ReplicaDriver::start_read(cluster::Token token) {
  auto client = clients_.extract(token);
  if (failed_) return;  // answered when this replica failed
  STATOR_ASSERT(!client.empty(), "a token names a waiting client");
  auto& read = std::get<ReadCall>(client.mapped());
  read.ticket.begin_wait(timer_.now());
  if (TurnPass* pass = TurnPass::current(); pass && address_.partition) return pass->read(services_.readers, std::move(read));
  submit_read(services_.readers, std::move(read));
}

// --- reads of the log

// A node that is rebuilt asks for the logs of all its partitions at once, which would take the whole disk from clients.
void ReplicaDriver::pace_log_read(const raft::LogRead& read) {
  // Group 0 is not paced, because a node cannot serve without it.
  if (!read.is_copy || !address_.partition || !services_.snapshots) return read_log(read);
  paced_reads_.push_back(read);
  if (paced_reads_.size() > 1) return;  // Raft asks again after each lost connection, which must not lengthen the queue.
  const auto log = services_.store.log().state(address_);
  const uint64_t entry_bytes = log ? cluster::mean_entry_bytes(log->bytes, log->first(), log->last) : 0;
  const auto start = [this] {
    for (const raft::LogRead& paced : std::exchange(paced_reads_, {})) read_log(paced);
  };
  services_.snapshots->pace_log_read(std::min<uint64_t>(entry_bytes * (read.last + 1 - read.first), kLogReadBytesMax),
                                     [start, mailbox = mailbox_] { mailbox->push(Run{start}); });
}

void ReplicaDriver::read_log(const raft::LogRead& read) {
  if (!memory_) return start_log_read(read, nullptr);
  services_.memory->catch_up->reserve(kLogReadBytesMax, [this, read, mailbox = mailbox_](os::MemoryLeasePtr lease) {
    mailbox->push(Run{[this, read, lease = std::move(lease)] { start_log_read(read, lease); }});
  });
}

void ReplicaDriver::start_log_read(const raft::LogRead& read, const os::MemoryLeasePtr& lease) {
  // The log may have been cut while the read waited.
  if (read.first < replica_->node().first_index()) return mailbox_->push(LogLoaded{read.id, {}});
  const auto job = [read, lease, mailbox = mailbox_, address = address_, &log = services_.store.log()] {
    auto entries = log.read(address, read.first, read.last, std::min(read.bytes_max, kLogReadBytesMax));
    if (!entries.ok()) spdlog::error("the log cannot be read: {}", entries.error().text());
    mailbox->push(LogLoaded{read.id, entries.ok() ? std::move(*entries) : std::vector<raft::Entry>{}, lease});
  };
  // It asks again by itself, because a group of one has no ticks that would.
  if (!services_.readers.try_submit(job)) mailbox_->push(Run{[this, read, lease] { start_log_read(read, lease); }});
}

void ReplicaDriver::handle(LogLoaded& loaded, uint64_t /*now*/) {
  if (memory_ && loaded.memory && !loaded.entries.empty()) {
    uint64_t bytes = 0;
    for (const raft::Entry& entry : loaded.entries) bytes += entry.data->size();
    loaded.memory->resize(bytes);
    memory_->hold_log_read(std::move(loaded.memory), loaded.entries.back().index);
  }
  replica_->log_loaded(loaded.id, std::move(loaded.entries));
}

}  // namespace stator::actors
