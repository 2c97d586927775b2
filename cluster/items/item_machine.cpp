// Item operations between the overlay and the log.
#include "cluster/items/item_machine.h"

#include <algorithm>

#include "api/internal/expire_item.h"
#include "api/internal/region_writes.h"
#include "api/operations/items/index_changes.h"
#include "api/operations/items/write_cost.h"
#include "api/registry/operation_properties.h"
#include "cluster/items/index_marks.h"
#include "cluster/log/command_kinds.h"
#include "cluster/log/operation_size.h"
#include "cluster/items/stream_change.h"
#include "cluster/regions/journal_rows.h"
#include "cluster/transactions/transaction_steps.h"
#include "model/assert.h"
#include "model/expiry.h"
#include "model/index.h"
#include "model/item_codec.h"
#include "model/item_record.h"
#include "model/size.h"

namespace stator::cluster {
namespace {

// What one item operation reads: its own row and the size of its item collection, as the overlay has them.
class OverlayView final : public api::ItemView {
 public:
  OverlayView(const Overlay& overlay, const CollectionSizes& collections, uint64_t collection_bytes_max)
      : overlay_(overlay), collections_(collections), collection_bytes_max_(collection_bytes_max) {}
  // Only for the server's own writes. To clients a tombstone is no item.
  void show_tombstones(model::Stamp floor) { tombstones_ = true, floor_ = floor; }
  model::Stamp floor() const override { return floor_; }
  api::Result<api::StoredItemPtr> get(std::string_view key) const override {
    const api::StoredItemPtr& row = overlay_.row(key);
    return row && row->tombstone && !tombstones_ ? api::StoredItemPtr() : row;
  }
  api::Result<void> scan(const model::KeyRange&, bool, const Visitor&) const override {
    return api::internal_error("an item operation reads one row");
  }
  api::Result<void> scan_local(const model::KeyRange&, bool, const Visitor&) const override {
    return api::internal_error("an item operation reads one row");
  }
  api::Result<uint64_t> collection_bytes(std::string_view prefix) const override { return collections_.bytes(prefix); }
  uint64_t collection_bytes_max() const override { return collection_bytes_max_; }

 private:
  const Overlay& overlay_;
  const CollectionSizes& collections_;
  const uint64_t collection_bytes_max_;
  bool tombstones_ = false;
  model::Stamp floor_;
};

bool fits_no_entry(const api::Effects& effects, const model::Table& table) {
  const auto* answer = std::get_if<api::ItemAnswer>(&effects.answer);
  return is_too_large(effects.items, answer ? answer->item.get() : nullptr, table.keeps_old_images());
}

size_t outcome_bytes(const api::ItemAnswer& outcome) {
  size_t bytes = outcome.item ? model::item_payload_bytes(*outcome.item) : 0;
  if (outcome.collection) bytes += model::item_payload_bytes(outcome.collection->key);
  for (const api::IndexUnits& index : outcome.capacity.indexes) bytes += index.index.size() + 32;
  return bytes;
}

const api::ItemOperation& item_operation(const Command& command) {
  STATOR_ASSERT(command.request->operation->kind() == api::OperationKind::kItem, "partitions take item operations");
  return static_cast<const api::ItemOperation&>(*command.request->operation);
}

}  // namespace

// The item collection of an item key; empty where nobody asks for the size of one. A table's local indexes are made with it.
std::string ItemMachine::collection_of(std::string_view key) const {
  return !table_ || table_->local_indexes.empty() ? std::string() : api::collection_prefix(key);
}

// The entry that deletes the table also closes its shard, so a change behind it would have no record. New writes are refused from
// here on, and the entry waits for the transactions that hold locks, since their clients may have been answered already.
bool ItemMachine::prepare_schema(const model::Table& next) {
  deleting_ = next.deleted != model::Stamp{};
  return !deleting_ || shards_.open() == nullptr || locks_.empty();
}

bool ItemMachine::admit(Command& command, std::vector<RowLoad>& loads) {
  if (command.rows) return true;
  if (command.keys) return admit_step(command, loads);
  // admit() moves the command from us in every case but kReady, so its key is kept for the load.
  std::string key = command.key;
  std::string collection = collection_of(key);
  if (!collection.empty()) collections_.hold(collection);
  switch (overlay_.admit(command)) {
    case Overlay::Admission::kReady:
      return true;
    case Overlay::Admission::kLoad:
      loads.push_back({std::move(key), overlay_.load_id(), std::move(collection)});
      return false;
    case Overlay::Admission::kWaiting:
      return false;
  }
  return false;
}

bool ItemMachine::admit_step(Command& command, std::vector<RowLoad>& loads) {
  const auto keys = command.keys;
  const size_t items = items_of(command);
  for (size_t i = 0; i < items; ++i) {
    if (const std::string collection = collection_of((*keys)[i]); !collection.empty()) collections_.hold(collection);
  }
  std::vector<std::pair<size_t, uint64_t>> missing;
  const bool ready = overlay_.admit_all(command, missing) == Overlay::Admission::kReady;
  for (const auto& [i, load] : missing) {
    const std::string& key = (*keys)[i];
    const bool is_item = i < items;
    loads.push_back({key, load, is_item ? collection_of(key) : std::string(),
                     is_item ? model::RowKind::kItem : model::RowKind::kTransaction, is_load(command)});
  }
  return ready;
}

std::vector<Command> ItemMachine::row_loaded(const std::string& key, uint64_t load, api::StoredItemPtr row,
                                             uint64_t collection_bytes) {
  if (!overlay_.expects(key, load)) return {};  // a load of an earlier leadership: its size is as stale as its row
  if (const std::string collection = collection_of(key); !collection.empty() && is_item_key(key))
    collections_.loaded(collection, collection_bytes);
  return overlay_.loaded(key, load, std::move(row));
}

// Only asked where the table has local indexes, and so a sort key: a transaction's record has more behind the key of an item.
bool ItemMachine::is_item_key(std::string_view key) const {
  std::string part;
  key.remove_prefix(model::kHashSize);
  return model::take_key_part(key, part) && model::take_key_part(key, part) && key.empty();
}

std::vector<Command> ItemMachine::row_load_failed(const std::string& key, uint64_t load) {
  std::vector<Command> commands = overlay_.load_failed(key, load);
  for (const Command& command : commands) release_collections(command);
  return commands;
}

api::Evaluation ItemMachine::evaluate(const Command& command, model::Stamp stamp) {
  STATOR_ASSERT(table_.has_value(), "a replica serves once its table's schema is applied");
  if (command.rows) {
    if (!ReplicatedRows::may_log(*table_, *command.rows)) return api::service_unavailable("The table's members changed", 0).error;
    return api::Effects{{}, {}, *command.rows, api::StaticAnswer{}};
  }
  if (is_load(command) || is_bulk(command)) return evaluate_item(command, stamp);
  if (command.keys) return evaluate_transaction(command, stamp);
  // The write was on its way when the table was deleted, and its item may be gone from the store by now.
  if (deleting_ || table_->deleted != model::Stamp{}) [[unlikely]] return api::resource_not_found().error;
  if (!locks_.empty() && locks_.find(command.key)) [[unlikely]] return api::transaction_conflict().error;
  if (table_->journal || table_->strong()) [[unlikely]] return evaluate_strong(command, stamp);
  if (command.request->operation == &api::kRegionWrite) [[unlikely]] return evaluate_replicated(command, stamp);
  if (table_->replication && table_->replication->leaving() && command.request->operation != &api::kExpireItem) [[unlikely]]
    return api::resource_not_found().error;
  if (limits_ && is_limited(command)) [[unlikely]] return evaluate_limited(command, stamp);
  return evaluate_item(command, stamp);
}

api::Evaluation ItemMachine::evaluate_item(const Command& command, model::Stamp stamp) const {
  OverlayView view(overlay_, collections_, collection_bytes_max_);
  if (table_->index_of || command.request->operation == &api::kExpireItem) view.show_tombstones(replicated_.floor());
  if (command.keys) return is_load(command) ? evaluate_load(command, view) : evaluate_bulk(command, view, stamp);
  if (command.request->operation == &api::kExpireItem && table_->global()) [[unlikely]]
    stamp = replicated_.may_expire(*table_->replication) ? replicated_.clock() : model::Stamp{};
  api::Evaluation evaluation = item_operation(command).evaluate_routed(*table_, view, *command.request, command.key, stamp);
  const auto* effects = std::get_if<api::Effects>(&evaluation);
  if (effects && fits_no_entry(*effects, *table_)) [[unlikely]]
    return api::validation_error("Item size has exceeded the maximum allowed size").error;
  return evaluation;
}

// Another region has acknowledged this write to its client, so no limit of size or throughput refuses it.
api::Evaluation ItemMachine::evaluate_replicated(const Command& command, model::Stamp stamp) {
  OverlayView view(overlay_, collections_, collection_bytes_max_);
  view.show_tombstones(replicated_.floor());
  api::Evaluation evaluation = api::kRegionWrite.evaluate(*table_, view, *command.request, stamp);
  if (limits_ && limits_->on(*table_)) limits_->meter(*table_, api::write_cost(evaluation, nullptr));
  return evaluation;
}

// In a strongly consistent table only the journal changes items. The rest of this is for the partition that holds the journal.
api::Evaluation ItemMachine::evaluate_strong(const Command& command, model::Stamp stamp) {
  using Kind = api::JournalRequest::Kind;
  if (command.request->operation == &api::kExpireItem) return evaluate_item(command, stamp);
  const api::JournalRequest* request = api::as_journal_request(*command.request);
  if (request && table_->journal && (request->kind == Kind::kOpen || request->kind == Kind::kSave)) {
    if (request->kind == Kind::kOpen) journal_voter_ = request->number;
    if (journal_voter_ != request->number) return api::not_leading("The journal's voter has been replaced").error;
    return api::Effects{{}, {}, request->rows, api::StaticAnswer{}};
  }
  if (!request || !uses_journal_of(*table_, *request)) return api::consistency_is_changing().error;
  if (request->kind == Kind::kFloor) return raise_journal_floor(*table_, replicated_.floor(), *request);
  if (request->kind == Kind::kEvaluate) {
    Command client = command;
    client.request = request->write;
    api::Evaluation evaluation = limits_ && is_limited(client) ? evaluate_limited(client, stamp) : evaluate_item(client, stamp);
    return journal_entry_for(*request, std::move(evaluation), overlay_.row(command.key).get(), stamp);
  }
  OverlayView view(overlay_, collections_, collection_bytes_max_);
  view.show_tombstones(replicated_.floor());
  api::Evaluation evaluation = apply_journal_entry(*table_, view, *request);
  const auto* effects = std::get_if<api::Effects>(&evaluation);
  const bool from_elsewhere = effects && effects->items.front().replicated->origin != table_->replication->self;
  if (from_elsewhere && limits_ && limits_->on(*table_)) limits_->meter(*table_, api::write_cost(evaluation, nullptr));
  return evaluation;
}

bool ItemMachine::is_limited(const Command& command) const {
  return limits_->on(*table_) && !table_->index_of && api::properties_of(*command.request->operation).throttled;
}

// Evaluation and what it takes are one step: of the parts of a batch, those are done that there is throughput for.
api::Evaluation ItemMachine::evaluate_limited(const Command& command, model::Stamp stamp) {
  if (auto refused = limits_->refuse(*table_, *command.request)) return std::move(*refused);
  api::Evaluation evaluation = evaluate_item(command, stamp);
  const api::WriteCost cost = api::write_cost(evaluation, overlay_.row(command.key));
  if (auto refused = limits_->take(*table_, *command.request, cost)) return std::move(*refused);
  return evaluation;
}

api::Evaluation ItemMachine::evaluate_transaction(const Command& command, model::Stamp stamp) {
  const api::TransactionStepRequest& step = step_of(command);
  if (step.reads() && table_->deleted != model::Stamp{}) [[unlikely]] return api::resource_not_found().error;
  const OverlayView view(overlay_, collections_, collection_bytes_max_);
  StepContext context{*table_, view, locks_, deletions_, *command.keys, {}, stamp, command.repeated};
  context.deleting = deleting_;
  if (step.is_at_home()) {
    if (const api::StoredItemPtr& row = overlay_.row(command.keys->back())) context.record = row->row;
  }
  const bool consumes = step.phase == api::TransactionPhase::kLock || step.phase == api::TransactionPhase::kDecide;
  if (limits_ && consumes && limits_->on(*table_)) {
    context.charge = [&](const api::EvaluatedParts& parts) {
      auto refused = limits_->refuse(*table_, step);
      return refused ? refused : limits_->take(*table_, step, api::transaction_cost(parts.answer, parts.changes));
    };
  }
  return evaluate_step(context, step);
}

// Each at its own item: who waits holds up nobody elsewhere.
bool ItemMachine::waits(Command& command, uint64_t now_micros) {
  replicated_.set_clock(now_micros);  // for the evaluation that follows
  if (locks_.empty()) [[likely]] return false;
  if (command.rows || !command.patient || !api::properties_of(*command.request->operation).waits_at_locks) return false;
  std::string_view key;
  uint64_t patience = kLockWaitMicros;
  if (!command.keys || is_bulk(command)) {
    if (locks_.find(command.key)) key = command.key;
  } else if (const api::TransactionStepRequest& step = step_of(command); step.has_clients_parts()) {
    for (size_t i = 0; key.empty() && i < step.parts.size(); ++i) {
      const Lock* lock = locks_.find((*command.keys)[i]);
      if (!lock || lock->attempt == step.names->attempt) continue;
      key = (*command.keys)[i];
      const bool holds_others = step.phase != api::TransactionPhase::kDecide || !step.locks.empty();
      if (holds_others) patience = lock->begun < step.names->begun ? kLockWaitOlderMicros : kLockWaitYoungerMicros;
    }
  }
  if (key.empty()) return false;
  if (command.waits_since_micros == 0) command.waits_since_micros = now_micros;
  const uint64_t until = command.waits_since_micros + patience;
  if (until <= now_micros) {
    command.patient = false;
    return false;
  }
  lock_waits_.wait(std::string(key), std::move(command), until);
  return true;
}

std::vector<Command> ItemMachine::resumed(uint64_t now_micros) {
  if (lock_waits_.empty()) [[likely]] return {};
  return lock_waits_.take(now_micros);
}

raft::Index ItemMachine::newest_read(const Command& command) const {
  if (command.rows) return 0;
  if (command.keys) {
    if (is_bulk(command)) return receipt_.newest_proposal();
    raft::Index newest = locks_.newest_proposal();
    for (size_t i = 0; i < command.keys->size(); ++i) {
      const std::string& key = (*command.keys)[i];
      const std::string collection = i < items_of(command) ? collection_of(key) : std::string();
      newest = std::max({newest, overlay_.index(key), collection.empty() ? 0 : collections_.index(collection)});
    }
    return newest;
  }
  const std::string collection = collection_of(command.key);
  return std::max(overlay_.index(command.key), collection.empty() ? 0 : collections_.index(collection));
}

void ItemMachine::evaluated(const Command& command) {
  if (command.rows) return;
  if (command.keys) {
    for (const std::string& key : *command.keys) overlay_.release(key);
  } else {
    overlay_.release(command.key);
  }
  release_collections(command);
}

void ItemMachine::release_collections(const Command& command) {
  const size_t items = command.keys ? items_of(command) : 1;
  for (size_t i = 0; i < items; ++i) {
    const std::string collection = collection_of(command.keys ? (*command.keys)[i] : command.key);
    if (!collection.empty()) collections_.release(collection);
  }
}

void ItemMachine::take(const Command& command, api::Effects& effects, raft::Index index, model::Stamp stamp) {
  STATOR_ASSERT(effects.tables.empty(), "an item operation changes items");
  std::optional<RequestId> id = command.id;
  for (api::ItemChange& change : effects.items) {
    take_item(change, command, id, effects.answer, index, stamp);
    id.reset();  // the first carries the outcome
  }
  for (model::RowWrite& row : effects.rows) {
    if (row.kind == model::RowKind::kLock) {
      locks_.propose(row, index);
      if (!row.value) lock_waits_.release(row.key);
    }
    if (row.kind == model::RowKind::kReceipt) receipt_.propose(row.value, index);
    if (row.kind == model::RowKind::kTransaction) {
      api::StoredItem record;
      record.row = row.value.value_or(std::string());
      overlay_.put(row.key, std::make_shared<const api::StoredItem>(std::move(record)), index);
    }
    take_row(row.kind, std::move(row.key), std::move(row.value));
  }
}

void ItemMachine::take_item(api::ItemChange& change, const Command& command, const std::optional<RequestId>& id,
                            const api::Answer& answer, raft::Index index, model::Stamp stamp) {
  const bool was_there = change.old_item && !change.old_item->tombstone;
  WriteOperation operation;
  operation.count_delta = static_cast<int8_t>((change.item ? 1 : 0) - (was_there ? 1 : 0));
  operation.bytes_delta =
      static_cast<int64_t>(change.size_bytes) - (was_there ? static_cast<int64_t>(change.old_item->size_bytes) : 0);
  model::WriteVersion written{stamp, 0};
  if (table_->replication) [[unlikely]] {
    const bool collects = change.old_item && change.old_item->tombstone;
    change.tombstone = !change.item && !collects && table_->global();
    const api::StoredItem* stored = overlay_.row(change.key).get();
    const bool expires = change.tombstone && command.request && command.request->operation == &api::kExpireItem;
    written = change.replicated.value_or(expires ? replicated_.version_of_expiry(*table_->replication, stored)
                                                 : replicated_.version_of_write(*table_->replication, stored, stamp));
    take_versioned_expiry(change, written.stamp);
  }
  model::ItemRecordHeader header;
  header.kind = change.tombstone ? model::RecordKind::kTombstone : model::RecordKind::kItem;
  const model::ItemVersion version = change.version.value_or(model::ItemVersion{index, static_cast<uint16_t>(taken_.size())});
  header.version_index = version.index;
  header.version_ordinal = version.ordinal;
  header.stamp = written.stamp;
  header.origin_region = written.origin;
  header.schema_version = table_->schema_version;
  header.item_bytes = change.size_bytes;
  if (change.item || change.tombstone) {
    static const model::Item kNothing;
    operation.record = model::encode_item_record(change.key, header, change.item ? *change.item : kNothing);
  }
  if (id) {
    operation.request_id = id;
    operation.outcome = std::get<api::ItemAnswer>(answer);
  }
  taken_bytes_ += change.key.size() + operation.record.size();
  if (operation.outcome) taken_bytes_ += outcome_bytes(*operation.outcome);
  api::StoredItemPtr row;
  if (change.item || change.tombstone) {
    auto stored = std::make_shared<api::StoredItem>();
    if (change.item) stored->item = *change.item;
    stored->size_bytes = change.size_bytes;
    stored->version = version;
    stored->stamp = written.stamp;
    stored->origin = written.origin;
    stored->tombstone = change.tombstone;
    row = std::move(stored);
  }
  if (!change.item) deletions_.add(change.key);
  overlay_.put(change.key, std::move(row), index);
  if (const std::string collection = collection_of(change.key); !collection.empty())
    taken_bytes_ += collections_.grow(collection, api::collection_growth(change), index);
  take_index_rows(change, header);
  if (!table_->replication) take_expiry(change, stamp);
  if (!table_->streams.empty() && !is_load(command)) [[unlikely]] {
    const bool expired = command.request && command.request->operation == &api::kExpireItem;
    // Such a write cannot be refused any more. One from a journal may bring its client's answer.
    const model::Item* told = operation.outcome ? operation.outcome->item.get() : nullptr;
    const bool old_image = !change.replicated || !is_too_large({&change, 1}, told, true);
    auto row = stream_row(*table_, change, static_cast<uint16_t>(taken_.size()), expired, old_image);
    if (row) take_row(row->kind, std::move(row->key), std::move(row->value));
  }
  operation.key = std::move(change.key);
  taken_.push_back(std::move(operation));
}

// Entries of local indexes are written with the item. Of a global one only a mark is left, with what the index may hold by
// now: its own leader is told once this is applied (index_feed.h).
void ItemMachine::take_index_rows(const api::ItemChange& change, const model::ItemRecordHeader& header) {
  for (const api::IndexChange& index : change.indexes) {
    if (!index.local) {
      take_row(model::RowKind::kDirty,
               encode_mark_key({change.key, index.number, {header.version_index, header.version_ordinal}}),
               index.before ? index.before->key : std::string());
      continue;
    }
    const bool stays = index.before && index.after && index.after->key == index.before->key;
    const auto before_bytes = static_cast<int32_t>(index.before ? index.before->size_bytes : 0);
    if (index.before && !stays) {
      take_row(model::RowKind::kLocalIndex, index.before->key, std::nullopt);
      taken_rows_.back().count_delta = -1;
      taken_rows_.back().bytes_delta = -before_bytes;
    }
    if (!index.after) continue;
    model::ItemRecordHeader entry = header;
    entry.item_bytes = index.after->size_bytes;
    take_row(model::RowKind::kLocalIndex, index.after->key,
             model::encode_item_record(index.after->key, entry, index.after->item));
    taken_rows_.back().count_delta = stays ? 0 : 1;
    taken_rows_.back().bytes_delta = static_cast<int32_t>(index.after->size_bytes) - (stays ? before_bytes : 0);
  }
}

void ItemMachine::take_expiry(const api::ItemChange& change, model::Stamp stamp) {
  if (change.tombstone) {
    const auto until = static_cast<uint32_t>(stamp.seconds()) + api::kTombstoneSeconds;
    return take_row(model::RowKind::kTtl, model::encode_expiry_key(until, change.key), std::string());
  }
  const model::TimeToLive& time_to_live = table_->time_to_live;
  if (!time_to_live.enabled || table_->index_of) return;
  const auto before = change.old_item ? model::expiry_seconds(time_to_live, change.old_item->item) : std::optional<uint32_t>();
  const auto after = change.item ? model::expiry_seconds(time_to_live, *change.item) : std::optional<uint32_t>();
  if (before == after) return;
  if (before) take_row(model::RowKind::kTtl, model::encode_expiry_key(*before, change.key), std::nullopt);
  if (after) take_row(model::RowKind::kTtl, model::encode_expiry_key(*after, change.key), std::string());
}

// The same in a table that is or was global, where an item and a tombstone replace each other's rows. `stamp`: of the new version.
// REQUIRES: the overlay still has the old row.
void ItemMachine::take_versioned_expiry(const api::ItemChange& change, model::Stamp stamp) {
  std::optional<uint32_t> before, after;
  const api::StoredItemPtr& old = overlay_.row(change.key);
  if (old) before = old->tombstone ? model::tombstone_seconds(old->stamp) : model::expiry_seconds(table_->time_to_live, old->item);
  if (change.item) after = model::expiry_seconds(table_->time_to_live, *change.item);
  if (change.tombstone) after = model::tombstone_seconds(stamp);
  if (before == after && (!old || old->tombstone == change.tombstone)) return;
  if (before && before != after) take_row(model::RowKind::kTtl, model::encode_expiry_key(*before, change.key), std::nullopt);
  if (!after) return;
  take_row(model::RowKind::kTtl, model::encode_expiry_key(*after, change.key),
           std::string(change.tombstone ? model::kTombstoneExpiry : std::string_view()));
}

void ItemMachine::take_row(model::RowKind kind, std::string key, std::optional<std::string> value) {
  taken_bytes_ += key.size() + (value ? value->size() : 0) + 16;
  taken_rows_.push_back({kind, std::move(key), std::move(value)});
}

bool ItemMachine::take_refusal(const RequestId& id, const api::Error& error) {
  taken_bytes_ += 64 + error.message.size() + (error.item ? model::item_payload_bytes(*error.item) : 0);
  taken_refusals_.push_back({id, error});
  return true;
}

bool ItemMachine::body_full() const {
  return taken_bytes_ >= kWriteBodyBytes || taken_.size() + taken_refusals_.size() >= kWriteBodyOperations ||
         taken_rows_.size() >= kWriteBodyRows;
}

std::optional<Proposal> ItemMachine::take_body() {
  if (taken_.empty() && taken_rows_.empty() && taken_refusals_.empty()) return std::nullopt;
  collections_.take_rows(taken_rows_);
  Proposal proposal{LogKind::kWrite, encode_write_body(taken_, taken_rows_, taken_refusals_)};
  taken_.clear();
  taken_rows_.clear();
  taken_refusals_.clear();
  taken_bytes_ = 0;
  return proposal;
}

std::vector<Command> ItemMachine::step_down() {
  taken_.clear();
  taken_rows_.clear();
  taken_refusals_.clear();
  taken_bytes_ = 0;
  collections_.clear();
  locks_.step_down();
  receipt_.step_down();
  deletions_.clear();
  journal_voter_ = 0;
  std::vector<Command> parked = overlay_.clear();
  for (Command& command : lock_waits_.clear()) parked.push_back(std::move(command));
  return parked;
}

}  // namespace stator::cluster
