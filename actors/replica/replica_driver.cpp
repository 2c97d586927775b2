// Inputs to the replica, and its outputs carried out.
#include "actors/replica/replica_driver.h"

#include <spdlog/spdlog.h>

#include "actors/replica/admission.h"
#include "actors/replica/replica_room.h"
#include "actors/runtime/clock.h"
#include "actors/replica/long_inputs.h"
#include "actors/replica/turn_pass.h"
#include "cluster/items/item_machine.h"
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

}  // namespace

void refuse(ReplicaInput&& input) {
  api::Error error = not_here("The partition is not served by this node");
  if (auto* write = std::get_if<WriteCall>(&input)) write->done(api::Failure(std::move(error)));
  if (auto* read = std::get_if<ReadCall>(&input)) read->job(&error);
  if (auto* metadata = std::get_if<MetadataCall>(&input)) metadata->done(api::Failure(std::move(error)));
  if (auto* written = std::get_if<AwaitIndexes>(std::get_if<LeaderInput>(&input))) written->answer();
}

ReplicaDriver::ReplicaDriver(ReplicaServices services, storage::PartitionState state,
                             std::shared_ptr<ReplicaMailbox> mailbox,
                             std::unique_ptr<cluster::Replica> replica, ReplicaEvents events)
    : services_(services),
      state_(std::move(state)),
      address_{state_.partition, state_.replica},
      mailbox_(std::move(mailbox)),
      replica_(std::move(replica)),
      events_(std::move(events)),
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
    if (events_.installed) events_.installed(state_);
    if (events_.applied) events_.applied(*replica_);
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
  for (auto& [input, since] : deferred_) refuse(std::move(input));
  abandon_clients();
  leader_.reset();
  if (events_.closed) events_.closed(state_);
}

// Answers all that waits, where nothing more will happen to it here.
void ReplicaDriver::abandon_clients() {
  for (ReplicaInput& input : std::exchange(parked_, {})) refuse(std::move(input));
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

bool ReplicaDriver::handle_inputs(bool may_be_long) {
  if (!may_be_long && std::ranges::any_of(inputs_, is_long_input)) return false;
  timer_.begin_turn(os::WorkClock::now());
  uint64_t now = wall_clock_micros();
  for (ReplicaInput& input : inputs_) {
    if (!defer(input)) std::visit([&](auto& kind) { handle(kind, now); }, input);
  }
  inputs_.clear();
  return true;
}

bool ReplicaDriver::drain(bool may_be_long) {
  take_inputs();
  if (std::exchange(started_, true) && inputs_.empty()) return true;
  if (!handle_inputs(may_be_long)) return false;
  // Rows that this thread loads itself are in the mailbox at once. Their writes join this turn's entry instead of waiting for
  // its commit, and the entry makes a commit notice unnecessary.
  if (std::vector<cluster::RowLoad> loads = replica_->take_loads(); !loads.empty()) {
    load(std::move(loads));
    take_inputs();
    if (!handle_inputs(may_be_long)) return false;
  }
  const uint64_t now = wall_clock_micros();
  for (;;) {
    cluster::ReplicaOutputs out = replica_->take_outputs(now);
    if (out.empty()) break;
    const bool is_final = out.only_replicates();  // then nothing is fed back into the replica
    carry_out(out);
    if (is_final) break;
    if (out.serving.value_or(false)) unpark(now);
  }
  if (replica_->failure() && !failed_) {
    fail(std::string(cluster::log_entry_error_text(replica_->failure()->error)) + " at index " +
         std::to_string(replica_->failure()->index));
  }
  count_memory();
  if (events_.turned) events_.turned(*replica_, contact_);
  contact_.heard = contact_.ticked = false;
  return true;
}

// --- inputs
// -----------------------------------------------------------------------------------------------------------

void ReplicaDriver::handle(WriteCall& call, uint64_t now) {
  if (failed_ || !replica_->serving()) return refuse_or_park(std::move(call));
  if (const auto reason = call.ticket.reason_to_drop(timer_.now()); reason != model::ShedReason::kNone) [[unlikely]]
    return call.done(api::Failure(shed_work(services_.readers, call.ticket, reason, call.repeated)));
  cluster::Command command{next_token_++, std::move(call.action), call.id, call.repeated};
  clients_.emplace(command.token, Writer{std::move(call.done), timer_.watch(std::move(call.ticket.trace))});
  replica_->submit(std::move(command), now);
}

void ReplicaDriver::handle(ReadCall& call, uint64_t now) {
  if (failed_ || !replica_->serving()) return refuse_or_park(std::move(call));
  cluster::Token token = next_token_++;
  call.ticket.enter(model::RequestPhase::kReplication, timer_.now());
  replica_->read(token, now, call.voucher);
  clients_.emplace(token, std::move(call));
}

void ReplicaDriver::handle(MetadataCall& call, uint64_t now) {
  if (failed_ || !replica_->serving()) return refuse_or_park(std::move(call));
  cluster::Command command{next_token_++, cluster::action::Metadata{std::move(call.command)}};
  clients_.emplace(command.token, Writer{std::move(call.done)});
  replica_->submit(std::move(command), now);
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
  // Before any read is let through that is to see the split.
  for (; !new_ranges_.empty() && new_ranges_.front().index <= applied.index; new_ranges_.pop_front()) {
    if (events_.split) events_.split(*replica_, new_ranges_.front().range, new_ranges_.front().epoch);
  }
  if (events_.applied) events_.applied(*replica_);
  if (leader_) leader_->observe(state_.space);
}

void ReplicaDriver::handle(ItemsSynced& synced, uint64_t now) {
  items_synced_ = std::max(items_synced_, synced.index);
  auto log = services_.store.log().state(address_);
  if (services_.room) replica_->set_tight_log_bytes(services_.room->tight_log_bytes());
  replica_->items_synced(items_synced_, now, log ? log->bytes : 0);
}

void ReplicaDriver::handle(Configure& configure, uint64_t now) { replica_->configure(configure.table, now); }
void ReplicaDriver::handle(Campaign&, uint64_t now) { replica_->campaign(now); }
void ReplicaDriver::handle(Tick& tick, uint64_t now) {
  if (failed_) return;  // its heartbeats would keep the others from electing a leader that works
  for (uint32_t i = 0; i < tick.count; ++i) replica_->tick(now);
  snapshots_.tick(tick.count);
  contact_.ticked = true;
  if (!timer_.take_due_update()) return;
  for (auto& [token, client] : clients_) {
    if (auto* writer = std::get_if<Writer>(&client)) timer_.update(writer->watch);
  }
}
void ReplicaDriver::handle(Step& step, uint64_t now) {
  if (failed_) return;
  model::ReplicaId from = step.message.from;
  auto* append = std::get_if<raft::Append>(&step.message.body);
  const auto* chunk = std::get_if<raft::SnapshotChunk>(&step.message.body);
  raft::Index commit = append ? append->commit : chunk ? chunk->meta.index : 0;
  // A heartbeat's commit index is never above what its receiver has acknowledged.
  const auto* heartbeat = std::get_if<raft::Heartbeat>(&step.message.body);
  const raft::Index acknowledged = heartbeat && step.message.to == address_.replica ? heartbeat->commit : 0;
  ReplicaRoom* room = services_.room.get();
  if (!append || !room || room->admit(*append, replica_->node().last_index())) replica_->step(std::move(step.message), now);
  if (from != replica_->leader()) return;
  if (acknowledged > replica_->node().last_index()) {
    // After a power loss a start takes a lost end of the log for a torn write. The leader would never send those entries again.
    const storage::Error lost{storage::ErrorCode::kLogDamaged, "The Raft log has lost entries that this node had acknowledged",
                              services_.store.folder().log_path()};
    services_.store.items().engine().stripe(0).tell_damage(lost);
    return fail(lost.text());
  }
  contact_.heard = !room || !room->is_paused();  // so that a paused follower stops serving reads
  contact_.committed = std::max(contact_.committed, commit);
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
void ReplicaDriver::handle(DiskHung&, uint64_t) {
  if (replica_->leads()) return;  // there is nobody else to retry with
  decltype(clients_) ignored;
  for (const auto& [token, client] : clients_) {
    if (std::holds_alternative<Writer>(client)) ignored.emplace(token, Writer{[](api::Result<api::Answer>) {}});
    if (std::holds_alternative<ReadCall>(client)) ignored.emplace(token, ReadCall{.job = [](const api::Error*) {}});
  }
  abandon_clients();
  clients_ = std::move(ignored);
}
void ReplicaDriver::handle(Transfer& transfer, uint64_t now) {
  (void)replica_->transfer_leadership(transfer.to, now);  // whoever wished it sees what came of it
}
void ReplicaDriver::handle(LeaderInput& input, uint64_t) {
  if (leader_) {
    leader_->handle(input);
    if (services_.room) services_.room->set_stalled_backlog(leader_->has_stalled_backlog());
    return;
  }
  refuse(std::move(input));
}
void ReplicaDriver::handle(Room&, uint64_t) { submit_stalled(); }
void ReplicaDriver::handle(Run& run, uint64_t) { run.function(); }

// Without a leader a request waits for one: the SDKs' own retries are too short for it (docs/internals/protocols.md,
// protocol 15). The gateway's deadline answers what waits too long.
void ReplicaDriver::refuse_or_park(ReplicaInput input) {
  const std::vector<model::ReplicaId>& voters = replica_->node().membership().voters;
  const bool alone = voters.size() == 1 && voters.front() == address_.replica;
  if (failed_ || !alone || parked_.size() >= kParkedCallsMax) return refuse(std::move(input));
  parked_.push_back(std::move(input));
}

void ReplicaDriver::unpark(uint64_t now) {
  for (ReplicaInput& input : std::exchange(parked_, {})) {
    if (!defer(input)) std::visit([&](auto& kind) { handle(kind, now); }, input);
  }
}

// --- outputs
// ----------------------------------------------------------------------------------------------------------

void ReplicaDriver::change_role(const raft::SoftState& soft) {
  if (events_.role_changed) events_.role_changed(soft);
  const raft::Term term = soft.role == raft::Role::kLeader ? soft.term : 0;
  if (std::exchange(lead_term_, term) == term) return;
  leader_.reset();
  if (services_.room) services_.room->set_stalled_backlog(false);
  if (term != 0 && events_.elected) leader_ = events_.elected(*replica_);
}

void ReplicaDriver::carry_out(cluster::ReplicaOutputs& out) {
  if (out.soft_state) change_role(*out.soft_state);
  if (leader_ && (out.serving || out.state_changed)) leader_->observe(state_.space);
  if (out.serving && events_.serving_changed) events_.serving_changed(*replica_);
  // Sent first: the others work while this one syncs.
  if (!out.messages.empty()) {
    STATOR_ASSERT(services_.sender != nullptr, "a cluster of one has no peers");
    services_.sender->send(address_.partition, state_.applied.range_epoch, std::move(out.messages));
    TurnPass::start_soon(services_.sender, nullptr);
  }
  persist(std::move(out.persist));
  // Before anyone hears that it is applied.
  if (out.state_changed && events_.state_changed) events_.state_changed(*replica_);
  apply(std::move(out.apply));
  for (const raft::SnapshotClose& close : out.snapshot_closes) snapshots_.close(close);
  for (const raft::SnapshotRequest& request : out.snapshot_requests) snapshots_.request(request);
  if (out.snapshot_abandoned) snapshots_.abandon();
  for (raft::SnapshotPiece& piece : out.snapshot_pieces) snapshots_.store(std::move(piece));
  if (!out.loads.empty()) load(std::move(out.loads));
  for (cluster::RequestLoad& wanted : out.request_loads) load(std::move(wanted));
  for (const raft::LogRead& read : out.log_reads) read_log(read);
  for (cluster::Token token : out.reads) start_read(token);
  for (cluster::Answered& answered : out.answers) answer(std::move(answered));
  if (out.cut_log) cut_log(*out.cut_log);
}

void ReplicaDriver::persist(std::vector<cluster::PersistWork> works) {
  // After its sync a follower's turn usually only acknowledges, which takes the committer less time than waking a thread.
  const TurnPass* pass = TurnPass::current();
  const bool in_place = pass && pass->in_place() && services_.sender && address_.partition && !replica_->leads();
  for (cluster::PersistWork& work : works) {
    if (snapshots_.installing()) {
      held_.push_back(std::move(work));
      continue;
    }
    if (work.install) {
      snapshots_.install(std::move(work));
      continue;
    }
    storage::Submission submission;
    submission.update.replica = address_;
    submission.update.hard_state = work.hard_state;
    submission.update.entries = std::move(work.entries);
    submitted_id_ = work.id;
    timer_.sync_started(work.id);
    submission.committed = [mailbox = mailbox_, id = work.id, in_place](const storage::Result<void>& result) {
      if (!mailbox->push_quietly(Persisted{id, result.ok() ? std::nullopt : std::optional(result.error())})) return;
      in_place && WakeBatch::current() ? WakeBatch::current()->add_in_place(mailbox) : mailbox->wake();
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
    auto applied = [mailbox = mailbox_, index = now.index](const storage::Result<void>& result) {
      mailbox->push(Applied{index, result.ok() ? std::nullopt : std::optional(result.error())});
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
    return writer->done(std::move(answered.result));
  }
  STATOR_ASSERT(!answered.result.ok(), "a read is answered by its job, or with an error");
  std::get<ReadCall>(client.mapped()).job(&answered.result.error());
}

void ReplicaDriver::fail(const std::string& why) {
  if (std::exchange(failed_, true)) return;
  spdlog::critical("partition {} stops on this node: {}", address_.partition.value, why);
  if (events_.failed)
    events_.failed(why);  // before anyone is answered: who asks then sees a node that is not ready
  abandon_clients();
}

}  // namespace stator::actors
