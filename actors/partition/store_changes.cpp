// Entries of the change log to records.
#include "actors/partition/store_changes.h"

#include <spdlog/spdlog.h>

#include "cluster/items/stream_change.h"
#include "cluster/log/log_entry.h"
#include "cluster/regions/checkpoint.h"
#include "cluster/transactions/change_stamps.h"
#include "model/item_codec.h"
#include "model/item_record.h"
#include "storage/items/record_iterator.h"
#include "storage/items/shared_space.h"

namespace stator::actors {
namespace {

constexpr size_t kPageBytes = 512 * 1024;  // of entries, at a time

api::Failure unreadable(const std::string& why) {
  spdlog::error("a stream cannot be read: {}", why);
  return api::internal_error("Internal server error: the stream cannot be read; see the server's log");
}

std::string_view name_of(cluster::ChangeEvent event) {
  switch (event) {
    case cluster::ChangeEvent::kInsert:
      return "INSERT";
    case cluster::ChangeEvent::kModify:
      return "MODIFY";
    case cluster::ChangeEvent::kRemove:
      break;
  }
  return "REMOVE";
}

// False: `visit` has enough.
api::Result<bool> visit_entry(const std::string& entry, const api::ChangeView::Visitor& visit) {
  const auto write = cluster::decode_write_body(cluster::log_body(entry));
  const auto header = cluster::decode_log_header(entry);
  if (!write.ok() || !header.ok()) return unreadable("an entry makes no sense");
  const uint32_t first_ordinal = cluster::first_record_ordinal(*header);
  for (const model::RowWrite& row : write->rows) {
    const auto change = cluster::read_stream_row(row);
    if (!change) continue;
    if (change->ordinal >= write->operations.size()) return unreadable("an entry names an operation that it lacks");
    const cluster::WriteOperationView& operation = write->operations[change->ordinal];
    api::ChangeRecord record{header->index,   first_ordinal + change->ordinal, header->stamp, name_of(change->event),
                             change->expired, change->schema_version};
    model::Item before;
    if (!change->old.empty()) {
      if (!model::read_item_payload(change->old, before)) return unreadable("the item of before makes no sense");
      record.before = &before;
    }
    model::ItemRecord after;
    if (change->event != cluster::ChangeEvent::kRemove) {
      auto decoded = model::decode_item_record(operation.key, operation.record);
      if (!decoded.ok()) return unreadable(std::string(model::record_error_text(decoded.error())));
      after = std::move(*decoded);
      record.after = &after.item;
    }
    if (!record.after && !record.before) return unreadable("an entry removes an item without its key");
    if (!visit(record)) return false;
  }
  return true;
}

// The same of all that the entry does to items.
api::Result<bool> visit_writes(const std::string& entry, const api::ArchiveView::WriteVisitor& visit) {
  const auto write = cluster::decode_write_body(cluster::log_body(entry));
  if (!write.ok()) return unreadable("an entry makes no sense");
  const cluster::EntryPlace place = cluster::place_of(entry);
  const auto stamps = cluster::change_stamps(*write, place.stamp);
  if (!stamps) return unreadable("an entry has a damaged lock");
  for (size_t i = 0; i < write->operations.size(); ++i) {
    const cluster::WriteOperationView& operation = write->operations[i];
    api::ArchiveView::Write one{place.index, (*stamps)[i], operation.key};
    model::ItemRecord record;
    if (!operation.record.empty()) {
      auto decoded = model::decode_item_record(operation.key, operation.record);
      if (!decoded.ok()) return unreadable(std::string(model::record_error_text(decoded.error())));
      record = std::move(*decoded);
      if (record.header.kind == model::RecordKind::kItem) one.item = &record.item;
    }
    if (!visit(one)) return false;
  }
  return true;
}

}  // namespace

api::Result<std::unique_ptr<StoreChanges>> StoreChanges::open(const storage::ItemStore& items, const StreamServices& services,
                                                              model::PartitionId partition, model::Stamp now, bool may_wait) {
  storage::Snapshot snapshot = items.snapshot();
  auto state = items.partition_state(partition, &snapshot);
  if (!state.ok()) return api::not_leading("This node does not hold the partition");
  const uint64_t of_peers = services.peer_retention_micros != nullptr ? services.peer_retention_micros->load() : 0;
  const uint64_t horizon = now.micros - std::min(now.micros, std::max(services.retention_micros, of_peers));
  std::unique_ptr<StoreChanges> view(
      new StoreChanges(items, std::move(snapshot), services, std::move(*state), model::Stamp{horizon}, may_wait));
  auto rows = items.scan(view->state_.space, model::RowKind::kShard, {}, {}, &view->snapshot_);
  for (; rows.valid(); rows.next()) {
    const auto key = storage::own_key(view->state_, model::RowKind::kShard, rows.key());
    if (!key) continue;
    auto shard = model::decode_shard(*key, rows.value());
    if (!shard) return unreadable("a shard is damaged");
    view->shards_.push_back(*shard);
  }
  if (auto status = rows.status(); !status.ok()) return view->failure_of(status.error(), false);
  return view;
}

// The archive takes damaged entries for trimmed ones: it records a gap and goes on from a new copy of the items.
api::Failure StoreChanges::failure_of(const storage::Error& error, bool archives) const {
  if (error.code != storage::ErrorCode::kCorruption) return unreadable(error.text());
  if (items_.others_hold_it()) return api::not_leading("The partition cannot be read on this node");
  return archives ? api::trimmed_data_access() : unreadable(error.text());
}

api::Result<void> StoreChanges::read(uint64_t from, uint64_t to, const Visitor& visit) const {
  return read_entries(from, to, false, [&](const std::string& entry) { return visit_entry(entry, visit); });
}

// Replicas delete their files at different times. Going by the records' timestamps makes them all list the same shards.
bool StoreChanges::has_expired_record_after(uint64_t index) const {
  // The first entry nearly always decides.
  for (uint64_t from = index + 1, page_bytes = 1;; page_bytes = kPageBytes) {
    const auto entries = services_.changes->read(id(), from, page_bytes);
    if (!entries.ok() || complete_from() > model::StreamPlace{index + 1, 0}) return true;
    if (entries->empty()) return false;
    for (const auto& entry : *entries) {
      const cluster::EntryPlace place = cluster::place_of(*entry);
      if (place.stamp >= horizon_) return false;
      if (cluster::is_kept(*entry)) return true;
      from = place.index + 1;
    }
  }
}

api::ArchiveView::Position StoreChanges::position() const {
  return {state_.applied.index, state_.applied.stamp, state_.applied.schema_version, state_.applied.range,
          items_.last_item_write(state_)};
}

api::Result<void> StoreChanges::read_items(std::string_view from, const ItemVisitor& visit) const {
  const model::KeyRange range{std::string(from), state_.applied.range.to};
  auto rows = items_.scan(state_.space, model::RowKind::kItem, range, {.fill_cache = false}, &snapshot_);
  return visit_records(rows, [&](std::string_view key, const model::ItemRecord& record) {
    return record.header.kind != model::RecordKind::kItem || visit(key, record);
  });
}

api::Result<model::Stamp> StoreChanges::floor() const {
  const auto row = items_.get(state_.space, model::RowKind::kCheckpoint, {}, &snapshot_);
  if (!row.ok()) return failure_of(row.error(), false);
  const auto checkpoint = *row ? cluster::decode_checkpoint(**row) : cluster::Checkpoint{};
  if (!checkpoint) return unreadable("a checkpoint is damaged");
  return checkpoint->floor.stamp;
}

api::Result<void> StoreChanges::read_rows(const model::KeyRange& range, const ItemVisitor& visit) const {
  storage::RecordIterator rows(items_, state_.space, range, snapshot_);
  return visit_records(rows, visit);
}

template <class Iterator>
api::Result<void> StoreChanges::visit_records(Iterator& rows, const ItemVisitor& visit) const {
  // An attempt at the last backup that another node has overtaken must not succeed with a part of the items.
  const auto given_up = items_.has_given_up_items(state_, snapshot_);
  if (!given_up.ok()) return unreadable(given_up.error().text());
  if (*given_up) return api::resource_not_found();
  for (; rows.valid(); rows.next()) {
    const auto record = model::decode_item_record(rows.key(), rows.value());
    if (!record.ok()) return unreadable(std::string(model::record_error_text(record.error())));
    if (!visit(rows.key(), *record)) break;
  }
  // Also after a full page: the iterator skips a damaged block, and the next page would begin behind it.
  if (auto status = rows.status(); !status.ok()) return failure_of(status.error(), false);
  return {};
}

api::Result<void> StoreChanges::read_writes(uint64_t from, const WriteVisitor& visit) const {
  return read_entries(from, state_.applied.index, true, [&](const std::string& entry) { return visit_writes(entry, visit); });
}

api::Result<model::Stamp> StoreChanges::oldest_lock() const {
  model::Stamp oldest;
  auto rows = items_.scan(state_.space, model::RowKind::kLock, state_.applied.range, {}, &snapshot_);
  for (; rows.valid(); rows.next()) {
    const auto lock = cluster::decode_lock(rows.key(), rows.value());
    if (!lock) return unreadable("a lock is damaged");
    if (oldest == model::Stamp{} || lock->at < oldest) oldest = lock->at;
  }
  if (auto status = rows.status(); !status.ok()) return failure_of(status.error(), false);
  return oldest;
}

api::Result<void> StoreChanges::read_entries(uint64_t from, uint64_t to, bool archives, const EntryVisitor& visit) const {
  while (from <= to) {
    const auto entries = services_.changes->read(storage::changes_of(state_), from, kPageBytes);
    if (!entries.ok()) return failure_of(entries.error(), archives);
    if (entries->empty()) return {};
    for (const auto& entry : *entries) {
      from = cluster::place_of(*entry).index + 1;
      if (from > to + 1) return {};
      const auto more = visit(*entry);
      if (!more.ok()) return api::Failure(more.error());
      if (!*more) return {};
    }
  }
  return {};
}

api::Result<std::optional<uint64_t>> StoreChanges::find(model::Stamp stamp) const {
  const auto index = services_.changes->find(storage::changes_of(state_), stamp);
  if (!index.ok()) return failure_of(index.error(), false);
  return *index;
}

}  // namespace stator::actors
