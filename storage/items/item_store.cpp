// ItemStore (item_store.h): rows in spaces, states of partitions, and which spaces are in use.
//
// Why sync() covers everything: it syncs each stripe's current log; the logs before it were synced when they were
// closed (DatabaseEnv), and what is in tables was synced before the MANIFEST named them.
#include "storage/items/item_store.h"

#include <algorithm>
#include <cstring>
#include <map>

#include "cluster/log/log_entry.h"
#include "model/assert.h"
#include "storage/engine/internals/table_discard.h"
#include "storage/files/slice.h"

namespace stator::storage {

namespace {

// A row's key in memory that is reused from row to row.
class RowKey {
 public:
  std::string_view at(SpaceId space, RowKind kind, std::string_view key) {
    key_.clear();
    append_u64_be(key_, space.value);
    key_.push_back(static_cast<char>(kind));
    key_.append(key);
    return key_;
  }

 private:
  std::string key_;
};

void add_rows(std::vector<AppliedRows::Row>& out, SpaceId space, std::span<const RowChange> rows) {
  for (const RowChange& row : rows) out.emplace_back(row_key(space, row.kind, row.key), row.value);
}

void add_rows(StripedBatch& batch, SpaceId space, std::span<const RowChange> rows) {
  RowKey key;
  for (const RowChange& row : rows) {
    const std::string_view row_key = key.at(space, row.kind, row.key);
    if (row.value) {
      batch.put(row_key, *row.value);
    } else {
      batch.remove(row_key);
    }
  }
}

}  // namespace

size_t ApplyBatch::bytes() const {
  constexpr size_t kState = 512;  // encoded, roughly
  constexpr size_t kRow = kRowKeyPrefix + 16;
  size_t bytes = kState * (1 + created.size()) + state.request_ids.size() + state.extension.size();
  for (const RowChange& row : rows) bytes += kRow + row.key.size() + (row.value ? row.value->size() : 0);
  for (const auto& entry : entries) bytes += entry->size();
  return bytes;
}

Result<std::unique_ptr<ItemStore>> ItemStore::open(std::unique_ptr<StripedEngine> engine) {
  std::unique_ptr<ItemStore> store(new ItemStore(std::move(engine)));
  if (auto loaded = store->load(); !loaded) return Failure(std::move(loaded.error()));
  return store;
}

Result<void> ItemStore::load_state(std::string_view key, std::string_view value) {
  if (key.size() != kRowKeyPrefix + sizeof(uint64_t)) {
    return Failure(Error{ErrorCode::kCorruption, "items/ holds a key that Stator did not write", first().path()});
  }
  auto state = decode_partition_state(PartitionId(read_u64_be(key.data() + kRowKeyPrefix)), value);
  if (!state) {
    state.error().path = first().path();
    return Failure(std::move(state.error()));
  }
  held_[state->partition] = held_of(*state);
  schemas_to_check_[state->space] = false;
  if (state->lineage.parent || state->applied.range_epoch > 1) drop_strays(state->space);  // one that shared it may have left
  return {};
}

Result<void> ItemStore::load() {
  const auto rows = first().iterate();
  const std::string prefix = space_prefix(SpaceId(0));
  for (rows->Seek(prefix); rows->Valid() && view(rows->key()).starts_with(prefix); rows->Next()) {
    const std::string_view key = view(rows->key());
    const auto kind = key.size() > 8 ? static_cast<StoreRowKind>(key[8]) : StoreRowKind{};
    if (kind == StoreRowKind::kPartitionState) {
      if (auto loaded = load_state(key, view(rows->value())); !loaded) return loaded;
    } else if (kind == StoreRowKind::kSpace && key.size() == kRowKeyPrefix + 8) {
      const SpaceId space(read_u64_be(key.data() + kRowKeyPrefix));
      references_[space] = 0;
      if (rows->value().size() >= 8) garbage_[space] = read_u64_be(rows->value().data());
      load_deletion_position(space, view(rows->value()));
    } else if (kind == StoreRowKind::kNextSpace && rows->value().size() == 8) {
      next_space_ = read_u64_be(rows->value().data());
    } else if (key != write_mark_key()) {
      return Failure(Error{ErrorCode::kCorruption, "items/ holds a key that Stator did not write", first().path()});
    }
  }
  if (!rows->status().ok()) return Failure(first().read_error(rows->status()));
  for (const auto& [partition, held] : held_) {
    if (first().salvages()) references_.try_emplace(held.space);  // that row may be among the lost ones
    const auto space = references_.find(held.space);
    if (space == references_.end()) {
      return Failure(Error{ErrorCode::kCorruption,
                           "The rows of partition " + std::to_string(partition.value) +
                               " lie in a space that items/ does " +
                               "not know",
                           first().path()});
    }
    ++space->second;
  }
  // Nobody's: a dropped one whose deletion was under way, or a snapshot that was not finished.
  std::vector<SpaceId> unused;
  for (const auto& [space, count] : references_) {
    if (count == 0) unused.push_back(space);
  }
  std::sort(unused.begin(), unused.end());
  for (const SpaceId space : unused) {
    references_.erase(space);
    dropped_.push_back({space});
  }
  return {};
}

ItemStore::ItemStore(std::unique_ptr<StripedEngine> engine) : engine_(std::move(engine)) {}

ItemStore::~ItemStore() {
  engine_->release_background();  // or a manual one would make the write wait for ever
  (void)write_back();             // what cannot be written is replayed
}

Result<std::optional<std::string>> ItemStore::get(SpaceId space, RowKind kind, std::string_view key,
                                                  const Snapshot* snapshot) const {
  return get(row_key(space, kind, key), snapshot);
}

Result<std::optional<std::string>> ItemStore::get(std::string_view key, const Snapshot* snapshot) const {
  if (snapshot && *snapshot) return snapshot->get(key);
  // In this order: a row leaves memory after it has come to LevelDB.
  if (auto applied = applied_rows_.find(key)) return std::move(*applied);
  return engine_->get(key);
}

RowIterator ItemStore::scan(SpaceId space, RowKind kind, const model::KeyRange& range,
                            const ScanOptions& options, const Snapshot* snapshot) const {
  auto [from, to] = stored_range(space, kind, range);
  const StripeRange stripes = stripes_of(from, to, engine_->stripes());
  const Snapshot now = snapshot && *snapshot ? Snapshot() : Snapshot(*engine_, applied_rows_, stripes);
  return {now ? now : *snapshot, std::move(from), std::move(to), options.forward, options.fill_cache};
}

Snapshot ItemStore::snapshot_of_items(SpaceId space, const model::KeyRange& items) const {
  const auto [from, to] = stored_range(space, RowKind::kItem, items);
  return {*engine_, applied_rows_, stripes_of(from, to, engine_->stripes())};
}

Result<PartitionState> ItemStore::partition_state(PartitionId partition, const Snapshot* snapshot) const {
  auto row = get(partition_state_key(partition), snapshot);
  if (!row) return Failure(std::move(row.error()));
  if (!row->has_value()) {
    return Failure(Error{ErrorCode::kNotFound, "items/ holds no partition " + std::to_string(partition.value),
                         first().path()});
  }
  auto state = decode_partition_state(partition, **row);
  if (!state) {
    state.error().path = first().path();
    if (state.error().code == ErrorCode::kCorruption) first().tell_damage(state.error());
  }
  return state;
}

void ItemStore::tell_damage(std::string_view what) const {
  first().tell_damage({ErrorCode::kCorruption, "A row of items/ cannot be read: " + std::string(what), first().path()});
}

Result<std::vector<PartitionState>> ItemStore::partition_states() const {
  std::vector<PartitionId> partitions;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [partition, held] : held_) partitions.push_back(partition);
  }
  std::sort(partitions.begin(), partitions.end());
  const Snapshot now = snapshot();
  std::vector<PartitionState> states;
  for (const PartitionId partition : partitions) {
    auto state = partition_state(partition, &now);
    if (!state && state.error().code == ErrorCode::kNotFound) continue;  // gone since
    if (!state) return Failure(std::move(state.error()));
    states.push_back(std::move(*state));
  }
  return states;
}

uint64_t ItemStore::approximate_bytes(SpaceId space) const {
  return engine_->approximate_bytes(space_prefix(space), space_prefix(SpaceId(space.value + 1)));
}

uint64_t ItemStore::approximate_bytes(SpaceId space, RowKind kind, const model::KeyRange& range) const {
  const auto [from, to] = stored_range(space, kind, range);
  return engine_->approximate_bytes(from, to);
}

bool ItemStore::holds(PartitionId partition) const {
  std::lock_guard lock(mutex_);
  return held_.contains(partition);
}

bool ItemStore::is_live(PartitionId partition, SpaceId space) const {
  std::lock_guard lock(mutex_);
  const auto held = held_.find(partition);
  return held != held_.end() && held->second.space == space;
}

void ItemStore::stage_state(Changes& changes, const PartitionState& state) const {
  STATOR_ASSERT(references_.contains(state.space), "a partition's space was allocated and not dropped");
  const auto staged = changes.find(state.partition);
  std::optional<Held> before;
  if (staged != changes.end()) {
    before = staged->second;
  } else if (const auto held = held_.find(state.partition); held != held_.end()) {
    before = held->second;
  }
  const bool same_rows = before && before->space == state.space && before->replica.replica == state.replica;
  STATOR_ASSERT(!same_rows || before->applied <= state.applied.index, "the applied index never falls");
  Held& after = changes[state.partition].emplace(held_of(state));
  if (!same_rows || before->changes != state.changes) return;
  after.changes_extent = before->changes_extent;
  after.last_change = before->last_change;
  after.last_item_write = before->last_item_write;
}

model::Stamp ItemStore::last_item_write(const PartitionState& state) const {
  const std::lock_guard lock(mutex_);
  const auto held = held_.find(state.partition);
  // apply() makes a state visible a moment before it updates held_.
  const bool known = held != held_.end() && held->second.space == state.space && held->second.applied >= state.applied.index;
  return known ? std::min(held->second.last_item_write, state.applied.stamp) : state.applied.stamp;
}

// Whether the partition's replica here is that of `state`.
bool ItemStore::is_held(const Changes& changes, const PartitionState& state) const {
  if (const auto staged = changes.find(state.partition); staged != changes.end())
    return staged->second && staged->second->replica.replica == state.replica;
  const auto held = held_.find(state.partition);
  return held != held_.end() && held->second.replica.replica == state.replica;
}

void ItemStore::count(SpaceId space, int change) {
  const auto found = references_.find(space);
  STATOR_ASSERT(found != references_.end(), "only known spaces are counted");
  found->second += change;
  if (found->second != 0 || change > 0) return;
  references_.erase(found);
  dropped_.push_back({space});
}

void ItemStore::drop_strays(SpaceId space) {
  const DroppedSpace strays{space, false};
  // The first one may be about to end, so a second one has to follow it.
  if (std::ranges::count(dropped_, strays) < 2) dropped_.push_back(strays);
}

void ItemStore::install(const Changes& changes) {
  std::lock_guard lock(mutex_);
  // New uses first, so that a space that passes from one partition to another is not dropped between.
  for (const auto& [partition, held] : changes) {
    if (held) count(held->space, 1);
  }
  for (const auto& [partition, held] : changes) {
    const auto before = held_.find(partition);
    if (before != held_.end()) {
      const SpaceId space = before->second.space;
      count(space, -1);
      // It left, or has less of it since a split: mostly the other half is there then, and nothing is found.
      const bool has_less = !held || held->space != space || held->range_epoch != before->second.range_epoch;
      if (has_less && references_.contains(space)) drop_strays(space);
    }
    if (held) {
      held_[partition] = *held;
    } else if (before != held_.end()) {
      held_.erase(before);
    }
  }
}

Result<void> ItemStore::apply(std::span<const ApplyBatch> batches) {
  if (auto failed = engine_->failure()) return Failure(std::move(*failed));
  std::lock_guard writing(write_mutex_);
  std::vector<AppliedRows::Row> rows;
  size_t count = batches.size();  // for their states
  for (const ApplyBatch& batch : batches) count += batch.rows.size();
  rows.reserve(count);
  Changes changes;
  std::map<PartitionId, const PartitionState*> newest;  // of several states of a partition only the last is stored
  {
    std::lock_guard lock(mutex_);
    for (const ApplyBatch& batch : batches) {
      const bool leaves = std::find(batch.gone.begin(), batch.gone.end(), batch.state.partition) != batch.gone.end();
      if (leaves && !is_held(changes, batch.state)) continue;
      // Who lets it go may not have heard yet that a snapshot has replaced its space.
      if (!leaves) {
        count_garbage(changes, batch, rows);
        notice_schema(batch.state.space, batch.rows);
        stage_state(changes, batch.state);
        newest[batch.state.partition] = &batch.state;
        if (!batch.entries.empty()) changes[batch.state.partition]->last_change = cluster::place_of(*batch.entries.back()).index;
        if (std::ranges::any_of(batch.rows, model::is_item_or_tombstone, &RowChange::kind))
          changes[batch.state.partition]->last_item_write = batch.state.applied.stamp;
      }
      for (const PartitionState& half : batch.created) {
        if (changes.contains(half.partition) || held_.contains(half.partition)) continue;
        stage_state(changes, half);
        newest[half.partition] = &half;
      }
      for (const PartitionId gone : batch.gone) {
        changes[gone] = std::nullopt;
        newest.erase(gone);
      }
    }
  }
  for (const ApplyBatch& batch : batches) add_rows(rows, batch.state.space, batch.rows);
  for (const auto& [partition, held] : changes) {
    if (held) {
      rows.emplace_back(partition_state_key(partition),
                        encode_partition_state(*newest.at(partition), held->changes_extent, held->last_change));
    } else {
      rows.emplace_back(partition_state_key(partition), std::nullopt);
    }
  }
  applied_rows_.add(std::move(rows));
  unsynced_ = true;
  install(changes);
  if (watcher_) std::ranges::for_each(batches, std::cref(watcher_));
  return {};
}

Result<void> ItemStore::remove_partition(PartitionId partition) {
  if (auto failed = engine_->failure()) return Failure(std::move(*failed));
  std::lock_guard writing(write_mutex_);
  applied_rows_.add({{partition_state_key(partition), std::nullopt}});
  unsynced_ = true;
  install({{partition, std::nullopt}});
  return {};
}

bool ItemStore::record_changes(ChangesId id, const ChangesExtent& extent) {
  std::lock_guard writing(write_mutex_);
  const auto held = held_.find(id.partition);  // it changes only with write_mutex_ held
  if (held == held_.end() || held->second.changes != id.number) return false;
  if (held->second.changes_extent == extent) return true;
  const auto state = partition_state(id.partition);
  if (!state) return false;
  applied_rows_.add({{partition_state_key(id.partition), encode_partition_state(*state, extent, state->last_change)}});
  unsynced_ = true;
  std::lock_guard lock(mutex_);
  held->second.changes_extent = extent;
  return true;
}

Result<void> ItemStore::write_back() {
  std::lock_guard leaving(write_back_mutex_);
  if (!has_applied_rows()) return {};
  // After a failure the rows stay where they are, to be read.
  if (auto failed = engine_->failure()) return Failure(std::move(*failed));
  StripedBatch rows(engine_->stripes());
  applied_rows_.take(rows);
  auto written = engine_->write(rows);
  if (written) applied_rows_.written();
  return written;
}

Result<std::vector<SyncedIndex>> ItemStore::sync(const std::function<void()>& decided) {
  std::lock_guard syncing(sync_mutex_);
  std::unique_lock writing(write_mutex_);
  std::vector<SyncedIndex> synced;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [partition, held] : held_) synced.push_back({held.replica, held.applied});
  }
  if (!std::exchange(unsynced_, false)) return synced;
  writing.unlock();
  if (decided) decided();
  auto written = write_back();
  if (written) written = engine_->sync();
  if (written) return synced;
  writing.lock();
  unsynced_ = true;
  return Failure(std::move(written.error()));
}

Result<void> ItemStore::flush() {
  if (auto written = write_back(); !written) return written;
  return engine_->flush();
}

Result<SpaceId> ItemStore::allocate_space() {
  std::lock_guard writing(write_mutex_);
  const SpaceId space(next_space_);
  // Not synced: whatever survives of a use of this space, the numbers before it survive too.
  StripedBatch rows(engine_->stripes());
  rows.put(space_key(space), {});
  std::string next;
  append_u64_be(next, next_space_ + 1);
  rows.put(next_space_key(), next);
  if (auto written = engine_->write(rows); !written) return Failure(std::move(written.error()));
  unsynced_ = true;
  ++next_space_;
  std::lock_guard lock(mutex_);
  references_[space] = 0;
  return space;
}

Result<void> ItemStore::write_rows(SpaceId space, std::span<const RowChange> changes) {
  {
    std::lock_guard lock(mutex_);
    const auto found = references_.find(space);
    STATOR_ASSERT(found != references_.end() && found->second == 0,
                  "rows go into a space that no partition uses yet");
    notice_schema(space, changes);
  }
  StripedBatch rows(engine_->stripes());
  add_rows(rows, space, changes);
  // LevelDB may hold this write for long, and other partitions need write_mutex_ to apply theirs.
  auto written = engine_->write(rows);
  std::lock_guard writing(write_mutex_);
  unsynced_ = true;
  return written;
}

void ItemStore::abandon_space(SpaceId space) {
  std::lock_guard lock(mutex_);
  const auto found = references_.find(space);
  STATOR_ASSERT(found != references_.end() && found->second == 0,
                "only a space that no partition uses is given up");
  references_.erase(found);
  dropped_.push_back({space});
}

}  // namespace stator::storage
