// Old locks and old records.
#include "actors/upkeep/transaction_keeper.h"

#include <algorithm>
#include <optional>

#include "actors/runtime/clock.h"
#include "actors/runtime/countdown.h"
#include "actors/upkeep/upkeep_scan.h"
#include "cluster/items/item_machine.h"
#include "cluster/transactions/transaction.h"
#include "cluster/transactions/transaction_steps.h"

namespace stator::actors {
namespace {

// An item that a transaction holds for longer is asked about: whoever was to end it may be gone.
constexpr std::chrono::milliseconds kLockAgeMax{1000};
constexpr std::chrono::milliseconds kLockInterval{100};
constexpr size_t kSettledTogether = 64;
constexpr size_t kRecordRows = 4096;  // looked at in one step

std::optional<cluster::StepNote> note_of(const api::Result<api::Answer>& result) {
  const auto* answer = result.ok() ? std::get_if<api::BatchAnswer>(&*result) : nullptr;
  return answer ? cluster::decode_step_note(answer->note) : std::nullopt;
}

// `key`: of the record's row, which is the home's key and the transaction.
std::shared_ptr<const api::TransactionNames> names_of_record(std::string_view key, const cluster::TransactionRecord& record,
                                                             const model::Table& table) {
  auto names = std::make_shared<api::TransactionNames>();
  const size_t home = key.size() - names->transaction.size();
  std::copy_n(key.data() + home, names->transaction.size(), names->transaction.begin());
  names->attempt = record.decided.value_or(cluster::TransactionId{});
  names->decided = record.changed;
  names->home_table = table.name;
  names->home_key = key.substr(0, home);
  names->home_id = table.id;
  return names;
}

using KeyedRecords = std::vector<std::pair<std::string, cluster::TransactionRecord>>;

// Reads one step's worth of records, and returns those that `wanted` accepts. `rows` is left at the first one that was not read.
template <class Rows, class Wanted>
KeyedRecords read_some_records(Rows& rows, Wanted wanted) {
  KeyedRecords records;
  for (size_t read = 0; rows.valid() && read < kRecordRows && records.size() < kUpkeepRows; rows.next(), ++read) {
    auto record = cluster::decode_transaction_record(rows.key(), rows.value());
    if (record && wanted(*record)) records.emplace_back(rows.key(), std::move(*record));
  }
  return records;
}

}  // namespace

WriteCall step_call(api::RequestPtr step, std::vector<std::string> keys, net::Done done, bool repeated) {
  WriteCall call;
  call.key = keys.front();
  call.keys = std::make_shared<const std::vector<std::string>>(
      cluster::rows_of_step(static_cast<const api::TransactionStepRequest&>(*step), std::move(keys)));
  call.request = std::move(step);
  call.done = std::move(done);
  call.repeated = repeated;
  return call;
}

void TransactionKeeper::observe(const cluster::Replica& replica) {
  const auto& machine = static_cast<const cluster::ItemMachine&>(replica.machine());
  const Clock::time_point now = Clock::now();
  std::lock_guard lock(mutex_);
  if (replica.serving() && !serving_) {  // what its predecessor left undone is not known
    records_ = true;
    cursor_.clear();
    next_records_ = now + kRecordsInterval;
  }
  serving_ = replica.serving();
  locks_ = machine.locks().size();
  deleted_ = machine.table() != nullptr && machine.table()->deleted != model::Stamp{};
  if (std::exchange(records_seen_, machine.records()) != machine.records()) records_ = true;
  if (!serving_ || locks_ == 0) return old_locks_.clear();
  if (now < next_look_ || !old_locks_.empty()) return;
  next_look_ = now + kLockInterval;
  if (now - marked_at_ >= kLockAgeMax) {
    aged_ = std::exchange(marked_, replica.applied_state().stamp);
    marked_at_ = now;
  }
  const uint64_t old =
      std::max(aged_.micros, wall_clock_micros() - static_cast<uint64_t>(std::chrono::microseconds(kLockAgeMax).count()));
  machine.locks().visit([&](const std::string& key, const cluster::Lock& held) {
    if (held.at.micros > old || old_locks_.size() >= kSettledTogether) return;
    old_locks_.push_back({{machine.table()->name, key, held.at, machine.table()->id},
                          std::make_shared<const api::TransactionNames>(cluster::names_of_lock(held))});
  });
}

void TransactionKeeper::tick() const {
  if (locks() != 0) partition_->mailbox->push(EndWaits{});
}

uint64_t TransactionKeeper::locks() const {
  std::lock_guard lock(mutex_);
  return serving_ ? locks_ : 0;
}

bool TransactionKeeper::has_old_locks() const {
  std::lock_guard lock(mutex_);
  return !old_locks_.empty();
}

bool TransactionKeeper::has_old_records(Clock::time_point now) const {
  std::lock_guard lock(mutex_);
  return deleted_ ? !drained_ : records_ && now >= next_records_;
}

std::optional<model::KeyRange> TransactionKeeper::drained() const {
  std::lock_guard lock(mutex_);
  return drained_;
}

// --- locks
// -----------------------------------------------------------------------------------------------------------------

void TransactionKeeper::settle(StepDone done) {
  std::vector<OldLock> locks;
  {
    std::lock_guard lock(mutex_);
    locks = std::exchange(old_locks_, {});
  }
  if (locks.empty()) return done(true);
  auto countdown = std::make_shared<Countdown>(locks.size(), std::move(done));
  for (const OldLock& lock : locks) settle(lock, [countdown](bool ok) { countdown->one(ok); });
}

// The home says whether the attempt was committed. If it was not, it says so for ever: only then may the lock go.
void TransactionKeeper::settle(const OldLock& lock, std::function<void(bool)> then) {
  partition_->services.ask_transaction(
      api::TransactionPhase::kGiveUp, lock.names, {lock.names->home()},
      [self = shared_from_this(), lock, then = std::move(then)](const api::Result<api::Answer>& result) {
        // A table goes only after everything that was decided there is committed.
        if (!result.ok() && result.error().code == api::ErrorCode::kResourceNotFound) return self->end_lock(lock, false, then);
        const auto note = note_of(result);
        if (!note) return then(false);
        auto names = std::make_shared<api::TransactionNames>(*lock.names);
        names->decided = note->decided;
        self->end_lock({lock.name, std::move(names)}, cluster::is_committed(*note, lock.names->attempt, lock.name), then);
      });
}

void TransactionKeeper::end_lock(const OldLock& lock, bool commit, std::function<void(bool)> then) {
  ask_here(commit ? api::TransactionPhase::kCommit : api::TransactionPhase::kCancel, lock,
           [self = shared_from_this(), then = std::move(then)](const api::Result<api::Answer>& result) {
             if (result.ok()) self->partition_->services.lock_settled();
             then(result.ok());
           });
}

void TransactionKeeper::ask_here(api::TransactionPhase phase, const OldLock& about, net::Done done) const {
  partition_->mailbox->push(step_call(api::new_step(phase, about.names, {about.name}), {about.name.key}, std::move(done), false));
}

// --- records
// -----------------------------------------------------------------------------------------------------------------

// Whether a token is known is promised for ten minutes. A record that names locks goes once those are surely committed.
void TransactionKeeper::forget(const LedPartition::State& view, StepDone done) {
  if (view.table->deleted != model::Stamp{}) return drain(view, std::move(done));
  const UpkeepServices& services = partition_->services;
  const auto state = services.items.partition_state(partition_->id);
  if (!state.ok()) return done(false);
  std::string cursor;
  {
    std::lock_guard lock(mutex_);
    cursor = cursor_;
  }
  auto rows = services.items.scan(view.space, model::RowKind::kTransaction,
                                  {std::max(cursor, state->applied.range.from), state->applied.range.to});
  const uint64_t now = wall_clock_micros();
  const bool none = cursor.empty() && !rows.valid();
  const KeyedRecords old = read_some_records(rows, [now](const cluster::TransactionRecord& record) {
    return record.changed.micros + cluster::kTransactionRecordMicros < now;
  });
  if (!is_usable_for_upkeep(rows, services.items)) return done(false);
  {
    std::lock_guard lock(mutex_);
    if (none) records_ = false;  // until the next transaction
    cursor_ = rows.valid() ? std::string(rows.key()) : std::string();
    if (cursor_.empty()) next_records_ = Clock::now() + kRecordsInterval;
  }
  if (old.empty()) return done(true);
  auto countdown = std::make_shared<Countdown>(old.size(), std::move(done));
  const auto ended = [countdown](const api::Result<api::Answer>& result) { countdown->one(result.ok()); };
  for (const auto& [key, record] : old) {
    const auto names = names_of_record(key, record, *view.table);
    const OldLock home{names->home(), names};
    if (record.locks.empty()) {
      ask_here(api::TransactionPhase::kForget, home, ended);
      continue;
    }
    // Forgotten with the next look.
    commit_locks(key, record, *view.table, [self = shared_from_this(), home, countdown, ended](bool committed) {
      if (!committed) return countdown->one(false);
      self->ask_here(api::TransactionPhase::kFinish, home, ended);
    });
  }
}

void TransactionKeeper::commit_locks(std::string_view key, const cluster::TransactionRecord& record, const model::Table& table,
                                     std::function<void(bool)> then) const {
  partition_->services.ask_transaction(api::TransactionPhase::kCommit, names_of_record(key, record, table), record.locks,
                                       [then = std::move(then)](const api::Result<api::Answer>& result) {
                                         then(result.ok() || result.error().code == api::ErrorCode::kResourceNotFound);
                                       });
}

// A deleted table decides nothing, so one pass over its records is enough. What a pass found stays true under any later leader.
void TransactionKeeper::drain(const LedPartition::State& view, StepDone done) {
  if (view.applied < view.captured) return done(false);  // a decision from before the deletion may not be applied yet
  const storage::ItemStore& items = partition_->services.items;
  const storage::Snapshot snapshot = items.snapshot();
  const auto state = items.partition_state(partition_->id, &snapshot);
  if (!state.ok()) return done(false);
  const model::KeyRange& range = state->applied.range;
  std::string from;
  {
    std::lock_guard lock(mutex_);
    from = std::max(drain_cursor_, range.from);
  }
  auto rows = items.scan(state->space, model::RowKind::kTransaction, {from, range.to}, {}, &snapshot);
  const KeyedRecords open =
      read_some_records(rows, [](const cluster::TransactionRecord& record) { return !record.locks.empty(); });
  if (!rows.status().ok()) return done(false);
  StepDone advance = [self = shared_from_this(), range, next = rows.valid() ? std::string(rows.key()) : std::string(),
                      done = std::move(done)](bool committed) {
    if (committed) {
      std::lock_guard lock(self->mutex_);
      self->drain_cursor_ = next;
      if (next.empty()) self->drained_ = range;
    }
    done(committed);
  };
  if (open.empty()) return advance(true);
  auto countdown = std::make_shared<Countdown>(open.size(), std::move(advance));
  for (const auto& [key, record] : open) commit_locks(key, record, *view.table, [countdown](bool ok) { countdown->one(ok); });
}

}  // namespace stator::actors
