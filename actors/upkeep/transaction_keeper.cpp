// Old locks and old records.
#include "actors/upkeep/transaction_keeper.h"

#include <algorithm>
#include <optional>

#include "actors/runtime/clock.h"
#include "actors/runtime/gather.h"
#include "actors/upkeep/upkeep_scan.h"
#include "cluster/transactions/transaction.h"
#include "cluster/transactions/transaction_steps.h"

namespace stator::actors {
namespace {

// An item that a transaction holds for longer is asked about: whoever was to end it may be gone.
constexpr std::chrono::milliseconds kLockAgeMax{1000};
constexpr std::chrono::milliseconds kLockInterval{100};
constexpr size_t kSettledTogether = 64;
constexpr size_t kRecordRows = 4096;  // looked at in one step

// Returns `count` callbacks for any thread. The last one to be called tells `then` whether all were ok.
std::vector<std::function<void(bool)>> when_all_ended(size_t count, std::function<void(bool)> then) {
  const auto gather = std::make_shared<Gather<uint8_t>>(
      count, [then = std::move(then)](const std::vector<uint8_t>& ok) { then(!std::ranges::contains(ok, 0)); });
  std::vector<std::function<void(bool)>> ends;
  for (size_t i = 0; i < count; ++i) ends.emplace_back([gather, i](bool ok) { gather->set(i, ok ? 1 : 0); });
  return ends;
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

struct RecordSearch {
  std::string cursor;
  model::Stamp old_until = {};
};

struct RecordsToEnd {
  model::KeyRange range;  // the partition's
  bool none = false;      // the partition has no record at all
  std::vector<std::pair<std::string, cluster::TransactionRecord>> records = {};
  std::string next = {};  // the first key that was not read; empty at the end
};

// Reads one step's worth of records. Of a deleted table it returns those that name locks, and of others those that are old.
std::optional<RecordsToEnd> find_records_to_end(const LedPartition& partition, const RecordSearch& search) {
  const std::string& cursor = search.cursor;
  const storage::ItemStore& items = partition.services.items;
  const bool deleted = partition.table->deleted != model::Stamp{};
  const storage::Snapshot snapshot = items.snapshot();
  const auto state = items.partition_state(partition.id, &snapshot);
  if (!state.ok()) return std::nullopt;
  const model::KeyRange& range = state->applied.range;
  auto rows = items.scan(state->space, model::RowKind::kTransaction, {std::max(cursor, range.from), range.to}, {}, &snapshot);
  RecordsToEnd found{range, cursor.empty() && !rows.valid()};
  for (size_t read = 0; rows.valid() && read < kRecordRows && found.records.size() < kUpkeepRows; rows.next(), ++read) {
    auto record = cluster::decode_transaction_record(rows.key(), rows.value());
    if (record && (deleted ? !record->locks.empty() : record->changed <= search.old_until))
      found.records.emplace_back(rows.key(), std::move(*record));
  }
  if (deleted ? !rows.status().ok() : !is_usable_for_upkeep(rows, items)) return std::nullopt;
  if (rows.valid()) found.next = rows.key();
  return found;
}

}  // namespace

// What its predecessor left undone is not known.
void TransactionKeeper::begin() {
  old_locks_.clear();
  no_records_at_.reset();
  cursor_.clear();
  next_records_ = UpkeepClock::now() + kRecordsInterval;
  ages_.emplace(partition_.table->holds_tokens() ? cluster::kTokenClaimMicros : cluster::kTransactionRecordMicros,
                cluster::RecordAges::Mark{steady_micros(), replica_.applied_state().stamp}, wall_clock_micros());
}

void TransactionKeeper::observe() {
  if (locks() == 0) return old_locks_.clear();
  const UpkeepTime now = UpkeepClock::now();
  if (now < next_look_ || !old_locks_.empty()) return;
  next_look_ = now + kLockInterval;
  if (now - marked_at_ >= kLockAgeMax) {
    aged_ = std::exchange(marked_, replica_.applied_state().stamp);
    marked_at_ = now;
  }
  const uint64_t old =
      std::max(aged_.micros, wall_clock_micros() - static_cast<uint64_t>(std::chrono::microseconds(kLockAgeMax).count()));
  machine().locks().visit([&](const std::string& key, const cluster::Lock& held) {
    if (held.at.micros > old || old_locks_.size() >= kSettledTogether) return;
    old_locks_.push_back({{partition_.table->name, key, held.at, partition_.table->id},
                          std::make_shared<const api::TransactionNames>(cluster::names_of_lock(held))});
  });
}

void TransactionKeeper::settle(StepDone done) {
  const auto ends = when_all_ended(old_locks_.size(), leader_.bind(std::move(done)));
  for (size_t i = 0; const OldLock& lock : std::exchange(old_locks_, {})) settle(lock, ends[i++]);
}

// The home says whether the attempt was committed. If it was not, it says so for ever: only then may the lock go.
void TransactionKeeper::settle(const OldLock& lock, const Ended& then) {
  auto answered = leader_.bind([this, lock, then](const api::Result<api::Answer>& result) {
    // A table goes only after everything that was decided there is committed.
    if (!result.ok() && result.error().code == api::ErrorCode::kResourceNotFound) return end_lock(lock, false, then);
    const auto note = cluster::step_note_of(result);
    if (!note) return then(false);
    auto names = std::make_shared<api::TransactionNames>(*lock.names);
    names->decided = note->decided;
    end_lock({lock.name, std::move(names)}, cluster::is_committed(*note, lock.names->attempt, lock.name), then);
  });
  services_.ask_transaction(api::TransactionPhase::kGiveUp, lock.names, {lock.names->home()}, std::move(answered));
}

void TransactionKeeper::end_lock(const OldLock& lock, bool commit, Ended then) {
  const auto phase = commit ? api::TransactionPhase::kCommit : api::TransactionPhase::kCancel;
  ask_here(phase, lock, [&services = services_, then = std::move(then)](bool ended) {
    if (ended) services.lock_settled();
    then(ended);
  });
}

void TransactionKeeper::ask_here(api::TransactionPhase phase, const OldLock& about, Ended then) const {
  auto done = [then = std::move(then)](const api::Result<api::Answer>& result) { then(result.ok()); };
  partition_.mailbox->push(step_call(api::new_step(phase, about.names, {about.name}), {about.name.key}, std::move(done), false));
}

UpkeepTime TransactionKeeper::forgetting_due() const {
  if (partition_.table->index_of) return kNeverDue;
  if (partition_.table->deleted == model::Stamp{}) return no_records_at_ == machine().records() ? kNeverDue : next_records_;
  // A decision from before the deletion may not be applied yet.
  return drained_ || partition_.applied < partition_.captured ? kNeverDue : kDueNow;
}

void TransactionKeeper::forget(StepDone done) {
  if (partition_.table->deleted != model::Stamp{}) return drain(std::move(done));
  if (cursor_.empty()) old_until_ = ages_->look({steady_micros(), replica_.applied_state().stamp});
  auto read = [this, written = machine().records(), done = std::move(done)](const std::optional<RecordsToEnd>& old) {
    if (!old) return done(false);
    if (old->none) no_records_at_ = written;
    cursor_ = old->next;
    if (cursor_.empty()) next_records_ = UpkeepClock::now() + kRecordsInterval;
    if (old->records.empty()) return done(true);
    const auto ends = when_all_ended(old->records.size(), leader_.bind(done));
    for (size_t i = 0; const auto& [key, record] : old->records) forget(key, record, ends[i++]);
  };
  on_reader(find_records_to_end, {cursor_, old_until_}, std::move(read));
}

// Whether a token is known is promised for ten minutes. A record that names locks goes with the next look, once those are surely
// committed.
void TransactionKeeper::forget(std::string_view key, const cluster::TransactionRecord& record, const Ended& then) {
  const auto names = names_of_record(key, record, *partition_.table);
  const OldLock home{names->home(), names};
  if (record.locks.empty()) return ask_here(api::TransactionPhase::kForget, home, then);
  auto committed = [this, home, then](bool ok) { ok ? ask_here(api::TransactionPhase::kFinish, home, then) : then(false); };
  commit_locks(key, record, leader_.bind(std::move(committed)));
}

void TransactionKeeper::commit_locks(std::string_view key, const cluster::TransactionRecord& record, Ended then) const {
  services_.ask_transaction(api::TransactionPhase::kCommit, names_of_record(key, record, *partition_.table), record.locks,
                            [then = std::move(then)](const api::Result<api::Answer>& result) {
                              then(result.ok() || result.error().code == api::ErrorCode::kResourceNotFound);
                            });
}

// A deleted table decides nothing, so one pass over its records is enough. What a pass found stays true under any later leader.
void TransactionKeeper::drain(StepDone done) {
  on_reader(find_records_to_end, {drain_cursor_}, [this, done = std::move(done)](const std::optional<RecordsToEnd>& open) {
    if (!open) return done(false);
    const auto advance = [this, range = open->range, next = open->next, done](bool committed) {
      if (committed) drain_cursor_ = next;
      if (committed && next.empty()) drained_ = range;
      done(committed);
    };
    if (open->records.empty()) return advance(true);
    const auto ends = when_all_ended(open->records.size(), leader_.bind(advance));
    for (size_t i = 0; const auto& [key, record] : open->records) commit_locks(key, record, ends[i++]);
  });
}

}  // namespace stator::actors
