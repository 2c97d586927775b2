// Rows of items/ to items.
#include "actors/replica/store_view.h"

#include <spdlog/spdlog.h>

#include "actors/replica/row_memory.h"
#include "model/collection_size.h"
#include "model/index.h"
#include "model/item_record.h"
#include "storage/engine/side_by_side.h"
#include "storage/files/read_scope.h"
#include "storage/vectors/vector_caches.h"

namespace stator::actors {
namespace {

// An item of the smallest values grows by this factor when it is decoded.
constexpr uint64_t kDecodedBytesPerByteMax = 32;
// What decoding adds to smaller rows is not worth estimating for DiskWaiter::count_allocated().
constexpr size_t kEstimatedRowBytesMin = 4096;

// Storage has told of what it found itself.
api::Failure unreadable(const storage::ItemStore& items, std::string_view why) {
  spdlog::error("an item cannot be read: {}", why);
  if (items.others_hold_it()) return api::not_leading("The item cannot be read on this node");
  return api::internal_error("Internal server error: an item cannot be read; see the server's log");
}

api::Failure unreadable(const storage::ItemStore& items, model::RecordError error) {
  // A body that makes no sense under a right checksum was written so: another copy would be no better.
  const bool damaged = error == model::RecordError::kChecksum || error == model::RecordError::kTruncated;
  if (damaged) items.tell_damage(model::record_error_text(error));
  return unreadable(items, model::record_error_text(error));
}

// A row that is no item (a tombstone, a lock) is not there; `tombstones` are, for those who write. With `names`, only
// those attributes are decoded.
model::Result<api::StoredItemPtr, model::RecordError> decode(model::RowKind kind, std::string_view key, std::string_view value,
                                                             bool tombstones = false,
                                                             std::optional<std::span<const std::string>> names = {}) {
  const auto record = model::check_item_record(key, value);
  if (!record.ok()) return model::Failure(record.error());
  const model::ItemRecordHeader& header = record->header;
  const bool tombstone = header.kind == model::RecordKind::kTombstone;
  if (header.kind != model::RecordKind::kItem && !(tombstone && tombstones)) return api::StoredItemPtr();
  auto stored = std::make_shared<api::StoredItem>();
  if (record->item && names) {
    record->item->decode_attributes(*names, stored->item);
  } else if (record->item) {
    stored->item = record->item->decode();
  }
  stored->size_bytes = header.item_bytes;
  stored->version = {header.version_index, header.version_ordinal};
  stored->stamp = header.stamp;
  stored->tombstone = tombstone;
  stored->has_tombstone_row = kind == model::RowKind::kTombstone;
  stored->origin = header.origin_region;
  return api::StoredItemPtr(std::move(stored));
}

// What was found may be half of what there was.
api::Failure replaced() { return api::not_leading("The partition's data was replaced while it was read; retry"); }

}  // namespace

api::Result<api::StoredItemPtr> decode_item(std::string_view key, std::string_view value) {
  auto item = decode(model::RowKind::kItem, key, value);
  if (item.ok()) return std::move(*item);
  spdlog::error("an item cannot be read: {}", model::record_error_text(item.error()));
  return api::internal_error("Internal server error: an item cannot be read; see the server's log");
}

api::Result<api::StoredItemPtr> StoreView::get(std::string_view key) const { return get(model::RowKind::kItem, key, false); }

api::Result<api::StoredItemPtr> StoreView::get_attributes(std::string_view key, std::span<const std::string> names) const {
  return get(model::RowKind::kItem, key, false, names);
}

api::Result<api::StoredItemPtr> StoreView::get_for_write(std::string_view key, bool table_has_tombstones) const {
  auto item = get(model::RowKind::kItem, key, true);
  if (!table_has_tombstones || !item.ok() || *item) return item;
  return get(model::RowKind::kTombstone, key, true);
}

void StoreView::yield_to(storage::ReaderPool& readers, model::TableId table, Keeps keeps) {
  readers_ = &readers;
  table_ = table;
  decodes_ = keeps == Keeps::kFilteredRows || keeps == Keeps::kDecodedRows;
  if (keeps != Keeps::kNothing) held_per_byte_ = keeps == Keeps::kDecodedRows ? kDecodedBytesPerByteMax : 1;
}

void StoreView::expect(std::vector<RowName> rows) const {
  if (readers_ != nullptr) expected_ = std::move(rows);
}

storage::Result<std::optional<std::string>> StoreView::fetch(RowName row) const {
  if (memory_only_ || expected_.size() > 1) {
    const storage::ReadScope scope(storage::OnCacheMiss::kFail);
    auto value = items_.get(space_, row.kind, row.key, &snapshot_);
    missed_ |= memory_only_ && storage::ReadScope::has_missed();
    if (memory_only_ || !storage::ReadScope::has_missed()) return value;
  }
  prefetch_from(row);
  const storage::ReadScope scope(readers_ ? storage::OnCacheMiss::kYield : storage::OnCacheMiss::kBlock, held_bytes_);
  return items_.get(space_, row.kind, row.key, &snapshot_);
}

// This only fills the caches, so it takes little memory, and errors are left to the gets that follow.
void StoreView::prefetch_from(RowName row) const {
  const auto first = std::ranges::find(expected_, row);
  const std::span<const RowName> rows(first, expected_.end());
  if (rows.size() < 2) return;
  const auto read = [this, rows, caller = storage::DiskWaiter::current()](size_t i) -> uint64_t {
    const storage::ReadScope scope(storage::OnCacheMiss::kYield, storage::DiskWaiter::current() == caller ? held_bytes_ : 0);
    const auto value = items_.get(space_, rows[i].kind, rows[i].key, &snapshot_);
    const size_t bytes = value.ok() && *value ? (*value)->size() : 0;
    storage::DiskWaiter::count_allocated(bytes);
    return bytes;
  };
  const size_t done = storage::read_side_by_side(readers_->for_disk(), {rows.size(), read, table_.value, held_bytes_});
  expected_.erase(expected_.begin(), first + static_cast<ptrdiff_t>(done));
}

api::Result<std::optional<std::string>> StoreView::row(model::RowKind kind, std::string_view key) const {
  auto value = fetch({kind, key});
  if (missed_) return api::internal_error("Not in memory");
  if (!value.ok()) return unreadable(items_, value.error().text());
  if (!items_.is_live(partition_, space_)) return replaced();
  const size_t bytes = *value ? (*value)->size() : 0;
  held_bytes_ += held_per_byte_ * bytes;
  storage::DiskWaiter::count_allocated(bytes);
  return std::move(*value);
}

api::Result<api::StoredItemPtr> StoreView::raw_row(model::RowKind kind, std::string_view key) const {
  auto value = row(kind, key);
  if (!value.ok()) return api::Failure(std::move(value.error()));
  if (!*value) return api::StoredItemPtr();
  api::StoredItem stored;
  stored.row = std::move(**value);
  return std::make_shared<const api::StoredItem>(std::move(stored));
}

api::Result<api::StoredItemPtr> StoreView::get(model::RowKind kind, std::string_view key, bool tombstones,
                                               std::optional<std::span<const std::string>> names) const {
  auto value = row(kind, key);
  if (!value.ok()) return api::Failure(std::move(value.error()));
  if (!*value) return api::StoredItemPtr();
  auto item = decode(kind, key, **value, tombstones, names);
  if (!item.ok()) return unreadable(items_, item.error());
  if ((*value)->size() >= kEstimatedRowBytesMin) storage::DiskWaiter::count_allocated(RowMemory::bytes_of(*item));
  return std::move(*item);
}

api::Result<void> StoreView::scan(const model::KeyRange& range, bool forward, const Visitor& visit) const {
  // A get reads only the table files whose filters have the key, whereas a seek reads one at each level.
  if (range.to.size() == range.from.size() + 1 && range.to.ends_with('\0') && range.to.starts_with(range.from))
    return visit_one(range.from, visit);
  return scan(model::RowKind::kItem, range, forward, visit);
}

api::Result<void> StoreView::visit_one(std::string_view key, const Visitor& visit) const {
  auto value = row(model::RowKind::kItem, key);
  if (!value.ok()) return api::Failure(std::move(value.error()));
  if (!*value) return {};
  if (decodes_ && (*value)->size() >= kEstimatedRowBytesMin)
    storage::DiskWaiter::count_allocated(kDecodedBytesPerByteMax * (*value)->size());
  const auto record = model::check_item_record(key, **value);
  if (!record.ok()) return unreadable(items_, record.error());
  if (record->item) visit(key, {*record->item, record->header.item_bytes});
  return {};
}

api::Result<void> StoreView::scan_local(const model::KeyRange& range, bool forward, const Visitor& visit) const {
  return scan(model::RowKind::kLocalIndex, range, forward, visit);
}

api::Result<void> StoreView::scan(model::RowKind kind, const model::KeyRange& range, bool forward,
                                  const Visitor& visit) const {
  storage::ScanOptions options;
  options.forward = forward;
  storage::ReadScope scope(readers_ ? storage::OnCacheMiss::kYield : storage::OnCacheMiss::kBlock, held_bytes_);
  auto rows = items_.scan(space_, kind, range, options, &snapshot_);
  if (!items_.is_live(partition_, space_)) return replaced();
  for (; rows.valid(); rows.next()) {
    const std::string_view key = rows.key();
    const size_t bytes = rows.value().size();
    const uint64_t decoded_bytes = decodes_ && bytes >= kEstimatedRowBytesMin ? kDecodedBytesPerByteMax * bytes : 0;
    storage::DiskWaiter::count_allocated(bytes + decoded_bytes);
    const auto record = model::check_item_record(key, rows.value());
    if (!record.ok()) return unreadable(items_, record.error());
    if (record->item && !visit(key, {*record->item, record->header.item_bytes})) break;
    held_bytes_ += held_per_byte_ * bytes;
    scope.set_held_bytes(held_bytes_ + decoded_bytes);
  }
  // Also where more is there: a damaged block before it was passed over in silence.
  if (auto status = rows.status(); !status.ok()) return unreadable(items_, status.error().text());
  return {};
}

// Returns false if the visitor wants no more.
api::Result<bool> StoreView::visit_candidates(const storage::VectorCandidates& candidates, const Visitor& visit,
                                              size_t& outdated) const {
  for (const auto& [key, version] : candidates.rows) {
    auto value = row(model::RowKind::kItem, key);
    if (!value.ok()) return api::Failure(std::move(value.error()));
    const auto record = *value ? model::check_item_record(key, **value) : model::CheckedRecord();
    if (!record.ok()) return unreadable(items_, record.error());
    if (record->item && !visit(key, {*record->item, record->header.item_bytes})) return false;
    const model::ItemVersion now{record->header.version_index, record->header.version_ordinal};
    if (version && (!record->item || *version != now)) ++outdated;
  }
  return true;
}

// The cache only proposes keys. What is visited is always the row, so a deleted or replaced vector cannot be returned. For each
// proposed row that has changed meanwhile, the cache is asked for another one.
api::Result<void> StoreView::scan_nearest(const model::KeyRange& range, const model::VectorQuery& query,
                                          const Visitor& visit) const {
  constexpr int kAttemptsMax = 8;
  storage::KeySet read;
  size_t missing = query.top_k;
  const auto scan_unread = [&](const model::KeyRange& part) {
    return scan(part, true,
                [&](std::string_view key, const api::ScannedItem& item) { return read.contains(key) || visit(key, item); });
  };
  std::optional<model::KeyRange> uncached;
  for (int attempt = 0; vectors_ != nullptr && attempt < kAttemptsMax; ++attempt) {
    const storage::VectorCandidates candidates = vectors_->search(partition_, space_, {range, query, missing, read});
    if (candidates.uncached && (!uncached || candidates.uncached->from < uncached->from)) uncached = candidates.uncached;
    if (candidates.method == storage::VectorSearchMethod::kDisk && !candidates.uncached) break;
    size_t outdated = 0;
    std::vector<RowName> rows;
    rows.reserve(candidates.rows.size());
    for (const auto& candidate : candidates.rows) {
      read.insert(candidate.key);
      rows.push_back({model::RowKind::kItem, candidate.key});
    }
    expect(std::move(rows));
    auto goes_on = visit_candidates(candidates, visit, outdated);
    expect({});
    if (!goes_on.ok()) return api::Failure(std::move(goes_on.error()));
    if (!*goes_on) return {};
    if (outdated == 0 && uncached) return scan_unread(*uncached);
    if (outdated == 0) return items_.is_live(partition_, space_) ? api::Result<void>() : replaced();
    missing = std::min(missing, outdated);
  }
  return scan_unread(range);
}

api::Result<uint64_t> StoreView::collection_bytes(std::string_view prefix) const {
  if (auto recorded = recorded_collection_bytes(prefix); !recorded.ok() || *recorded != 0) return recorded;
  // A scan cannot be kept to what is in memory.
  missed_ = memory_only_;
  if (missed_) return api::internal_error("Not in memory");
  const storage::ReadScope scope(readers_ ? storage::OnCacheMiss::kYield : storage::OnCacheMiss::kBlock, held_bytes_);
  const model::KeyRange range{std::string(prefix), model::prefix_end(prefix)};
  const storage::Snapshot snapshot = items_.snapshot_of_items(space_, range);
  auto value = items_.get(space_, model::RowKind::kCollectionSize, prefix, &snapshot);
  if (!value.ok()) return unreadable(items_, value.error().text());
  uint64_t bytes = 0;
  if (*value) {
    const auto stored = model::decode_collection_size(prefix, **value);
    if (!stored) return unreadable(items_, model::RecordError::kChecksum);
    bytes = *stored;
  } else {
    for (const model::RowKind kind : {model::RowKind::kItem, model::RowKind::kLocalIndex}) {
      auto rows = items_.scan(space_, kind, range, {}, &snapshot);
      for (; rows.valid(); rows.next()) {
        auto header = model::decode_item_record_header(rows.key(), rows.value());
        if (!header.ok()) return unreadable(items_, header.error());
        bytes += header->item_bytes;
      }
      if (auto status = rows.status(); !status.ok()) return unreadable(items_, status.error().text());
    }
  }
  if (!items_.is_live(partition_, space_)) return replaced();
  return bytes;
}

api::Result<uint64_t> StoreView::recorded_collection_bytes(std::string_view prefix) const {
  auto value = row(model::RowKind::kCollectionSize, prefix);
  if (!value.ok()) return api::Failure(std::move(value.error()));
  const auto stored = *value ? model::decode_collection_size(prefix, **value) : uint64_t{0};
  if (!stored) return unreadable(items_, model::RecordError::kChecksum);
  return *stored;
}

storage::Result<std::vector<model::IndexCounts>> count_local_entries(const storage::ItemStore& items, model::SpaceId space,
                                                                     const model::KeyRange& range) {
  std::vector<model::IndexCounts> counts;
  storage::ScanOptions options;
  options.fill_cache = false;
  auto rows = items.scan(space, model::RowKind::kLocalIndex, range, options);
  for (; rows.valid(); rows.next()) {
    const auto number = model::local_index_number(rows.key());
    auto header = model::decode_item_record_header(rows.key(), rows.value());
    if (!number || !header.ok()) {
      return model::Failure(
          storage::Error{storage::ErrorCode::kCorruption, "An entry of a local index is damaged in items/", {}});
    }
    model::add_counts(counts, *number, 1, header->item_bytes);
  }
  if (auto status = rows.status(); !status.ok()) return model::Failure(status.error());
  return counts;
}

}  // namespace stator::actors
