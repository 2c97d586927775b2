// The leader's side of a replica: commands admitted, evaluated, proposed; barriers. What Raft hands out:
// replica_ready.cpp.
#include "cluster/replica/replica.h"

#include "api/internal/transaction_step.h"
#include "api/write_outcome.h"
#include "cluster/replica/operation_time.h"
#include "model/assert.h"

namespace stator::cluster {
namespace {

constexpr uint32_t kRetryAfterMs = 50;  // a leader is elected, or the applier catches up, in about that

api::Error not_leading() { return api::not_leading("This replica does not lead its partition").error; }
api::Error elsewhere() { return api::not_leading("The item belongs to another partition since a split").error; }
api::Error busy() { return api::service_unavailable("The partition's queue is full", kRetryAfterMs).error; }

bool is_step(const Command& command) { return std::holds_alternative<action::TransactionStep>(command.action); }

bool is_claim(const Command& command) {
  const auto* step = std::get_if<action::TransactionStep>(&command.action);
  return step != nullptr && step->request->phase == api::TransactionPhase::kClaim;
}

// The entry of a transaction's step must be stamped above this: a decision above its locks, and a commit above its decision. The
// changes of an item then take effect in the order of its log, however clocks differ (cluster/transactions/change_stamps.h).
model::Stamp stamp_floor(const api::TransactionStepRequest& step) {
  if (step.phase == api::TransactionPhase::kCommit) return step.names->decided;
  model::Stamp newest;
  if (step.phase != api::TransactionPhase::kDecide) return newest;
  for (const api::LockName& lock : step.locks) newest = std::max(newest, lock.at);
  return newest;
}

raft::Config with_seal(raft::Config config, raft::Seal seal) {
  config.seal = std::move(seal);
  config.unseal = [](const raft::Entry& entry) { return log_body(*entry.data); };
  return config;
}

}  // namespace

bool ReplicaOutputs::only_replicates() const {
  return !soft_state && !serving && apply.empty() && loads.empty() &&
         request_loads.empty() && log_reads.empty() && reads.empty() && answers.empty() && early_answers.empty() && !cut_log &&
         !state_changed && snapshot_requests.empty() && snapshot_closes.empty() && !snapshot_abandoned &&
         snapshot_pieces.empty();
}

Replica::Replica(ReplicaConfig config, raft::InitialState initial, AppliedState applied,
                 std::unique_ptr<StateMachine> machine)
    : config_(std::move(config)),
      machine_(std::move(machine)),
      applied_(std::move(applied)),
      memory_(config_.partition, config_.history),
      node_(with_seal(config_.raft, [this](raft::EntryKind kind, raft::Term term, raft::Index index,
                                           std::string_view body) { return seal(kind, term, index, body); }),
            [&] {
              STATOR_ASSERT(initial.applied == applied_.index, "one applied index");
              STATOR_ASSERT(initial.last_index == initial.applied || !initial.tail.empty(),
                            "the last entry is at hand");
              clock_.observe(applied_.stamp);
              last_checksum_ = applied_.checksum;
              last_checksum_index_ = applied_.index;
              membership_index_ = applied_.index;
              // Entries after the applied one are stamped above it; the newest of them bounds the clock.
              for (const raft::Entry& entry : initial.tail) {
                auto header = decode_log_header(*entry.data);
                if (!header.ok()) continue;  // found again, and reported, when it is applied
                clock_.observe(header->stamp);
                if (entry.index <= applied_.index) continue;
                last_checksum_ = header->checksum;
                last_checksum_index_ = entry.index;
              }
              return std::move(initial);
            }()) {
  STATOR_ASSERT(config_.unapplied_bytes_max + kLogBodyMax <= config_.raft.uncommitted_bytes_max,
                "proposals never lack space");
}

std::shared_ptr<const std::string> Replica::seal(raft::EntryKind kind, raft::Term term, raft::Index index,
                                                 std::string_view body) {
  LogHeader header;
  header.active_version = write_version_;
  header.partition = config_.partition;
  header.range_epoch = applied_.range_epoch;
  header.table = config_.table;
  header.schema_version = machine_->schema_version();
  header.term = term;
  header.index = index;
  switch (kind) {
    case raft::EntryKind::kNormal:
      header.kind = sealing_kind_;
      header.stamp = sealing_stamp_;
      break;
    case raft::EntryKind::kNoop:
      header.kind = LogKind::kNoop;
      header.stamp = clock_.next(now_micros_);
      last_noop_index_ = index;
      break;
    case raft::EntryKind::kMembership:
      header.kind = LogKind::kMembership;
      header.stamp = clock_.next(now_micros_);
      break;
  }
  if (last_checksum_index_ + 1 == index) header.previous_checksum = last_checksum_;
  auto entry = seal_log_entry(header, body);
  last_checksum_ = header.checksum;
  last_checksum_index_ = index;
  return entry;
}

// --- inputs
// -----------------------------------------------------------------------------------------------------------

void Replica::tick(uint64_t now_micros) {
  now_micros_ = now_micros;
  if (failure_) return;
  node_.tick();
  snapshots_.tick();
  update_serving();  // a hand-over that took too long is given up
  resume(machine_->resumed(now_micros), now_micros);
  propose_schema(now_micros);
  change_members(now_micros);
}

void Replica::campaign(uint64_t now_micros) {
  now_micros_ = now_micros;
  if (!failure_) node_.campaign();
}

void Replica::peer_connection_lost(model::ReplicaId peer, uint64_t now_micros) {
  now_micros_ = now_micros;
  if (!failure_) node_.peer_connection_lost(peer);
}

model::Result<void, raft::TransferError> Replica::transfer_leadership(model::ReplicaId to,
                                                                      uint64_t now_micros) {
  now_micros_ = now_micros;
  if (!in_own_term()) return model::Failure(raft::TransferError::kNotLeader);
  flush();  // what was evaluated is promised; nothing can be proposed from now on
  auto begun = node_.transfer_leadership(to);
  update_serving();
  return begun;
}

raft::Violation Replica::step(raft::Message message, uint64_t now_micros) {
  now_micros_ = now_micros;
  if (failure_) return raft::Violation::kNone;
  // What is acknowledged must be what can be applied: damage is refused while the sender still has the right
  // bytes. A format that is not known is not damage (docs/internals/protocols.md, protocol 6).
  if (const auto* append = std::get_if<raft::Append>(&message.body)) {
    for (const raft::Entry& entry : append->entries) {
      if (!entry.data) return raft::Violation::kDamagedEntries;
      auto header = decode_log_header(*entry.data);
      if (header.ok() ? !matches(*header, config_.partition, entry)
                      : header.error() != LogEntryError::kUnknownFormat) {
        return raft::Violation::kDamagedEntries;
      }
    }
  }
  return node_.step(std::move(message));
}

// Why no command can be taken now; nullopt where one can.
std::optional<api::Error> Replica::refusal() const {
  if (failure_ || !serving_ || !in_own_term()) return not_leading();
  if (waiting() >= config_.waiting_max || unapplied_bytes_ >= config_.unapplied_bytes_max) return busy();
  return std::nullopt;
}

void Replica::submit(Command command, uint64_t now_micros) {
  now_micros_ = now_micros;
  if (auto error = refusal()) {
    // However much there is to do: what was done already is not said to be refused.
    const bool leads_on = error->code != api::ErrorCode::kNotLeading;
    if (leads_on && answered_as_retry(command)) return;
    return answer(command.token, api::Failure(std::move(*error)));
  }
  if (const auto* own = std::get_if<action::ChangePartition>(&command.action))
    return change(command.token, *own->change, now_micros);
  if (answered_as_retry(command)) return;
  if (!takes(command)) return answer(command.token, api::Failure(elsewhere()));
  if (!machine_->admit(command, out_.loads)) {
    ++lead_->parked;
    return;
  }
  evaluate(std::move(command), now_micros);
}

void Replica::row_loaded(const std::string& key, uint64_t load, api::StoredItemPtr row, uint64_t now_micros,
                         uint64_t collection_bytes) {
  now_micros_ = now_micros;
  resume(machine_->row_loaded(key, load, std::move(row), collection_bytes), now_micros);
}

void Replica::unpark(size_t commands) {
  if (commands == 0) return;
  STATOR_ASSERT(lead_ && lead_->parked >= commands, "the machine holds commands only for the current term");
  lead_->parked -= commands;
}

// Commands that the machine held, and that hold their rows.
void Replica::resume(std::vector<Command> commands, uint64_t now_micros) {
  unpark(commands.size());
  for (Command& command : commands) {
    auto error = refusal();
    if (error) {
      machine_->evaluated(command);
      answer(command.token, api::Failure(std::move(*error)));
    } else if (answered_as_retry(command)) {
      machine_->evaluated(command);
    } else if (!takes(command)) {
      machine_->evaluated(command);
      answer(command.token, api::Failure(elsewhere()));
    } else {
      evaluate(std::move(command), now_micros);
    }
  }
}

void Replica::row_load_failed(const std::string& key, uint64_t load, const api::Error& error) {
  std::vector<Command> commands = machine_->row_load_failed(key, load);
  unpark(commands.size());
  for (Command& command : commands) answer(command.token, api::Failure(error));
}

void Replica::read(Token token, uint64_t now_micros, const raft::ReadVoucher& voucher) {
  now_micros_ = now_micros;
  if (failure_ || !serving_ || !in_own_term()) return answer(token, api::Failure(not_leading()));
  if (waiting() >= config_.waiting_max) return answer(token, api::Failure(busy()));
  uint64_t context = next_context_++;
  if (!node_.read_index(context, voucher).ok()) return answer(token, api::Failure(busy()));
  confirming_.emplace(context, Confirming{token, std::nullopt, 0, lead_->term});
}

void Replica::configure(const model::Table& table, uint64_t now_micros) {
  now_micros_ = now_micros;
  // What it was opened with may come after what was changed meanwhile.
  if (!desired_table_ || desired_table_->schema_version < table.schema_version) desired_table_ = table;
  propose_schema(now_micros);
}

// --- evaluation
// -------------------------------------------------------------------------------------------------------

void Replica::evaluate(Command command, uint64_t now_micros) {
  if (machine_->waits(command, now_micros)) {
    ++lead_->parked;
    return;
  }
  if (const auto* step = std::get_if<action::TransactionStep>(&command.action)) {
    // All commands of an entry share its stamp, so a step that needs a later one begins the next entry.
    const model::Stamp floor = stamp_floor(*step->request);
    clock_.observe(floor);
    if (lead_->body_stamp && *lead_->body_stamp <= floor) flush();
  }
  // No write may be dated before its arrival, so the timestamp of an open entry follows the clock. A transaction passes it on to
  // other partitions, however. It is then fixed, and the entry takes further commands only within the same millisecond.
  if (lead_->body_stamp && lead_->body_stamp_fixed && lead_->body_stamp->micros / 1000 < now_micros / 1000) flush();
  if (!lead_->body_stamp || (!lead_->body_stamp_fixed && lead_->body_stamp->micros < now_micros)) {
    lead_->body_stamp = clock_.next(now_micros);
    lead_->body_stamp_fixed = false;
  }
  lead_->body_stamp_fixed = lead_->body_stamp_fixed || is_step(command);
  api::Evaluation evaluation = machine_->evaluate(command, operation_time(command.action, *lead_->body_stamp, {now_micros}));
  auto* effects = std::get_if<api::Effects>(&evaluation);
  if (!effects || !machine_->changes(command, *effects)) {
    raft::Index newest_read = machine_->newest_read(command);
    machine_->evaluated(command);
    if (std::holds_alternative<action::UpkeepRows>(command.action)) {
      // An empty list of rows is a fence: once it is answered, every entry that was stamped before it came is applied.
      flush();
      newest_read = node_.last_index();
    }
    auto* refused = std::get_if<api::Error>(&evaluation);
    // Perhaps for an index that group 0 has dropped already.
    if (refused && refused->code == api::ErrorCode::kValidation && desired_table_ &&
        desired_table_->schema_version > machine_->schema_version())
      return lead_->outdated.push_back(std::move(command));
    if (refused && log_refusal(command, *refused)) return;
    if (refused && command.id && api::is_inconclusive(*refused) && refused->code != api::ErrorCode::kNotLeading) {
      api::make_conclusive(*refused);  // answered_as_retry() has not found the id
      lead_->refused.add(command, *refused, now_micros);
    }
    if (effects) return barrier(command, std::move(effects->answer), newest_read);
    if (refused) return barrier(command, api::Failure(std::move(*refused)), newest_read);
    return barrier(command, std::get<api::Answer>(std::move(evaluation)), newest_read);
  }
  machine_->take(command, *effects, node_.last_index() + 1, *lead_->body_stamp);
  machine_->evaluated(command);
  taken(command, std::move(effects->answer));
  resume(machine_->resumed(now_micros), now_micros);  // those that waited for what it ended
}

// The client goes by this answer: an attempt that was held up on its way must not find later that it may write. A first
// attempt has none before it, and costs no entry; what may be tried again is no answer yet.
bool Replica::log_refusal(const Command& command, const api::Error& error) {
  if (!command.repeated || !command.id || api::is_retriable(error)) return false;
  if (!machine_->take_refusal(*command.id, error)) return false;
  taken(command, api::Failure(error));
  return true;
}

// The body that is put together holds the command, and answers it once it is applied.
void Replica::taken(const Command& command, api::Result<api::Answer> result) {
  const raft::Index index = node_.last_index() + 1;
  if (command.id) proposed_ids_.emplace(*command.id, index);
  if (config_.shares_log && is_claim(command)) {
    lead_->early.push_back({command.token, std::move(result)});
  } else {
    lead_->body.push_back({index, lead_->term, command.token, command.id, std::move(result)});
  }
  if (machine_->body_full()) flush();
}

// An answer that proposes nothing is a strong read, of the newest proposal that it saw.
void Replica::barrier(const Command& command, api::Result<api::Answer> result, raft::Index newest_read) {
  const Token token = command.token;
  bool still_to_be_proposed = newest_read > node_.last_index();
  if (still_to_be_proposed || serves_alone())
    return answer_when_applied(newest_read, token, std::move(result));
  uint64_t context = next_context_++;
  const auto* step = std::get_if<action::TransactionStep>(&command.action);
  const raft::ReadVoucher voucher = step != nullptr ? step->voucher : raft::ReadVoucher{};
  if (!node_.read_index(context, voucher).ok()) return answer(token, api::Failure(busy()));
  confirming_.emplace(context, Confirming{token, std::move(result), newest_read, lead_->term});
}

// Requires that this replica leads: a later leader may put another entry at the index, so step_down() takes
// it back.
void Replica::answer_when_applied(raft::Index index, Token token, api::Result<api::Answer> result) {
  if (index <= node_.applied_index()) return answer(token, std::move(result));
  barriers_.emplace(index, Unanswered{token, std::move(result)});
}

// --- proposing
// --------------------------------------------------------------------------------------------------------

void Replica::flush() {
  STATOR_ASSERT(lead_, "only a leader proposes");
  std::optional<Proposal> proposal = machine_->take_body();
  if (!proposal) {
    lead_->body_stamp.reset();
    return;
  }
  propose(proposal->kind, proposal->body, *lead_->body_stamp);
  lead_->body_stamp.reset();
  for (Proposed& command : lead_->body) proposed_.push_back(std::move(command));
  lead_->body.clear();
  for (Answered& claim : lead_->early) out_.early_answers.push_back(std::move(claim));
  lead_->early.clear();
}

// REQUIRES that this replica leads; space was reserved before anything was evaluated, so the proposal cannot
// fail.
void Replica::propose(LogKind kind, std::string_view body, model::Stamp stamp) {
  sealing_kind_ = kind;
  sealing_stamp_ = stamp;
  raft::Index expected = node_.last_index() + 1;
  auto index = node_.propose(body);
  STATOR_ASSERT(index.ok(), "a proposal fails only with the leadership");
  STATOR_ASSERT(*index == expected, "nothing is appended between evaluation and proposal");
  unapplied_.push_back({expected, lead_->term, kLogHeaderSize + body.size()});
  unapplied_bytes_ += unapplied_.back().bytes;
}

void Replica::propose_schema(uint64_t now_micros) {
  // The schema as this term's log has it is known once the term's first entry is applied.
  if (!desired_table_ || !established() || transferring()) return;
  uint32_t newest = std::max(machine_->schema_version(), lead_->proposed_schema);
  if (desired_table_->schema_version <= newest || !machine_->prepare_schema(*desired_table_)) return;
  flush();
  lead_->proposed_schema = desired_table_->schema_version;
  propose(LogKind::kSchema, encode_schema_body(*desired_table_), clock_.next(now_micros));
}

// --- leadership
// -------------------------------------------------------------------------------------------------------

bool Replica::in_own_term() const { return lead_ && leads() && node_.term() == lead_->term; }

bool Replica::established() const { return in_own_term() && node_.applied_index() >= lead_->first_index; }

bool Replica::serves_alone() const {
  const raft::Membership& members = node_.membership();
  return serving_ && leads() && members.voters.size() == 1 && members.voters.front() == config_.raft.self;
}

void Replica::update_serving() {
  const bool serving = !failure_ && established() && machine_->ready() && !transferring();
  if (serving == serving_) return;
  serving_ = serving;
  out_.serving = serving;
}

// The leadership is lost. What was only evaluated is gone and says so; what is in the log stays promised
// until its index is committed or overwritten; what only read is not answered with what it read.
void Replica::step_down() {
  const LeaderState ended = std::exchange(lead_, std::nullopt).value_or(LeaderState{});  // a follower that fails has none
  for (const Proposed& command : ended.body) break_promise(command, not_leading());
  for (const Answered& claim : ended.early) answer(claim.token, api::Failure(not_leading()));
  for (const Command& command : machine_->step_down()) answer(command.token, api::Failure(not_leading()));
  for (const Command& command : ended.outdated) answer(command.token, api::Failure(not_leading()));
  for (const auto& [load, command] : ended.looked_for) answer(command.token, api::Failure(not_leading()));
  for (auto& [index, unanswered] : barriers_) answer(unanswered.token, api::Failure(not_leading()));
  barriers_.clear();
  update_serving();
}

// The command's entry will not be, or not be known to be, in the log: its client hears `error`, and so do its
// retries.
void Replica::break_promise(const Proposed& command, const api::Error& error) {
  answer(command.token, api::Failure(error));
  if (!command.id) return;
  proposed_ids_.erase(*command.id);
  auto [it, end] = retries_.equal_range(command.index);
  while (it != end) {
    if (it->second.second != *command.id) {
      ++it;
      continue;
    }
    answer(it->second.first, api::Failure(error));
    it = retries_.erase(it);
  }
}

size_t Replica::waiting() const {
  return (lead_ ? lead_->clients() : 0) + proposed_.size() + barriers_.size() + retries_.size() +
         confirming_.size() + confirmed_reads_.size();
}

}  // namespace stator::cluster
