// A space for each partition. Its state is written last, when its counts are known.
#include "server/recovery/store_rebuild.h"

#include <map>

#include "cluster/items/item_machine.h"
#include "cluster/items/stream_change.h"
#include "cluster/metadata/metadata_changes.h"
#include "cluster/metadata/metadata_machine.h"
#include "model/expiry.h"
#include "model/index.h"
#include "model/item_record.h"
#include "model/row_range.h"
#include "model/table_record.h"
#include "storage/items/record_iterator.h"
#include "storage/items/shared_space.h"

namespace stator::server {
namespace {

constexpr size_t kRebuildBatchBytes = size_t{256} << 10U;
constexpr size_t kRebuildChangesBytes = size_t{4} << 20U;
constexpr storage::ScanOptions kRebuildScan{.forward = true, .fill_cache = false};

// One replica of the new store while it is written. The first error is kept for flush().
class NewReplica {
 public:
  static storage::Result<NewReplica> begin(storage::ItemStore& items, const cluster::Partition& partition,
                                           const std::optional<GroupCopy>& source, model::Stamp now) {
    const auto space = items.allocate_space();
    if (!space) return storage::Failure(space.error());
    NewReplica replica(items);
    storage::PartitionState& state = replica.state;
    state.partition = partition.id;
    state.table = partition.table;
    state.space = *space;
    state.changes = space->value;
    state.replica = partition.first_leader;
    state.applied.range = partition.range;
    state.applied.range_epoch = partition.range_epoch;
    state.applied.membership.voters = {state.replica};
    state.applied.index = (source ? source->last : 0) + kRecoveryIndexGap;
    state.applied.term = source ? source->term : 1;
    state.applied.stamp = std::max(now, model::Stamp{source ? source->stamp.micros + 1 : 0});
    return replica;
  }

  void write(model::RowKind kind, std::string key, std::optional<std::string> value) {
    bytes_ += key.size() + (value ? value->size() : 0) + sizeof(storage::RowChange);
    rows_.push_back({kind, std::move(key), std::move(value)});
    if (bytes_ >= kRebuildBatchBytes) (void)flush();
  }

  storage::Result<void> flush() {
    if (status_ && !rows_.empty()) status_ = items_->write_rows(state.space, rows_);
    rows_ = {};
    bytes_ = 0;
    return status_;
  }

  storage::Result<void> finish() {
    if (auto flushed = flush(); !flushed) return flushed;
    storage::ApplyBatch batch;
    batch.state = state;
    return items_->apply({&batch, 1});
  }

  void count_item(uint32_t bytes) {
    ++state.applied.items;
    state.applied.bytes += bytes;
  }

  void write_schema(const model::Table& table) {
    state.applied.schema_version = table.schema_version;
    write(model::RowKind::kSchema, {}, model::encode_table_record(table));
  }

  storage::PartitionState state;

 private:
  explicit NewReplica(storage::ItemStore& items) : items_(&items) {}

  storage::ItemStore* items_;
  std::vector<storage::RowChange> rows_;
  size_t bytes_ = 0;
  storage::Result<void> status_;
};

// Brings one copy of a partition into its new replica.
class PartitionCopier {
 public:
  PartitionCopier(const SurvivingFolder& folder, const GroupCopy& copy, storage::RecoveredReplica from, NewReplica& to)
      : folder_(folder), copy_(copy), from_(std::move(from)), to_(to) {}

  // Returns the shards of the copy.
  storage::Result<cluster::StreamShards> copy_rows() {
    if (auto copied = copy_applied(); !copied) return storage::Failure(copied.error());
    if (auto repeated = repeat_applied_writes(); !repeated) return storage::Failure(repeated.error());
    if (auto replayed = replay_log(); !replayed) return storage::Failure(replayed.error());
    // Shards and their records belong to the partition's id.
    const bool same = to_.state.partition == copy_.partition;
    cluster::StreamShards shards;
    for (const auto& [name, value] : own_rows_) {
      const auto& [kind, key] = name;
      if (kind == model::RowKind::kSchema || (kind == model::RowKind::kShard && !same)) continue;
      if (kind == model::RowKind::kShard && !shards.restore(key, value)) return folder_.damaged(copy_.holder, "a bad shard");
      to_.write(kind, key, value);
    }
    return shards;
  }

  storage::Result<void> copy_stream_records(storage::ChangeLog& changes) const {
    if (to_.state.partition != copy_.holder) return {};
    const storage::ChangesId id = storage::changes_of(to_.state);
    raft::Index next = 1;
    if (from_.state) {
      const storage::ChangeLog& old = folder_.store().changes();
      const storage::ChangesId old_id = storage::changes_of(*from_.state);
      // A stream has no holes. Readers and the archive are told of what lies before its beginning.
      const raft::Index begin = std::max(old.begin(old_id), copy_.records_lost_before);
      if (begin != 0) changes.begin_at(id, next = begin, old.extent(old_id));
      to_.state.trim_index = std::max(from_.state->trim_index, copy_.records_lost_before);
      while (next <= copy_.last) {
        auto entries = old.read(old_id, next, kRebuildChangesBytes);
        if (!entries) return storage::Failure(entries.error());
        std::erase_if(*entries, [this](const auto& entry) { return cluster::place_of(*entry).index > copy_.last; });
        if (entries->empty()) break;
        if (auto added = changes.append(id, *entries); !added) return added;
        next = cluster::place_of(*entries->back()).index + 1;
      }
      // The Raft log may be damaged where the change log needs nothing of it.
      if (!folder_.may_lack_records(*from_.state)) next = std::max(next, from_.state->applied.index + 1);
    }
    if (!from_.log || from_.log->last < copy_.last) return {};
    const auto keep = [&](const cluster::LogHeader&, const raft::Entry& entry) {
      return cluster::is_kept(*entry.data) ? changes.append(id, {&entry.data, 1}) : storage::Result<void>();
    };
    return folder_.read_log(from_.address, std::max({next, from_.log->items_synced + 1, from_.log->first()}), copy_.last, keep);
  }

 private:
  // Indexes are made again, so their marks and the progress of builds are not needed. Nor are remembered answers: no SDK retries
  // for so long.
  static bool is_carried_over(const model::RowKindTraits& traits) {
    return traits.shipped && traits.owner != model::RowOwner::kGroup0 && traits.owner != model::RowOwner::kSpace &&
           traits.kind != model::RowKind::kDirty && traits.kind != model::RowKind::kBuild;
  }

  void take(model::RowKind kind, std::string key, std::optional<std::string> value) {
    const model::RowKindTraits* traits = model::traits_of(kind);
    if (traits == nullptr || !is_carried_over(*traits)) return;
    const bool derived =
        kind == model::RowKind::kLocalIndex || kind == model::RowKind::kCollectionSize || kind == model::RowKind::kTtl;
    if (derived && copy_.rows_lost) return;  // see derive_rows()
    if (traits->owner != model::RowOwner::kPartition) {
      if (model::is_within(kind, key, to_.state.applied.range)) to_.write(kind, std::move(key), std::move(value));
    } else if (value) {
      own_rows_[{kind, std::move(key)}] = std::move(*value);
    } else {
      own_rows_.erase({kind, key});
    }
  }

  storage::Result<void> copy_applied() {
    if (!from_.state) return {};
    for (const model::RowKindTraits& traits : model::kRowKinds) {
      if (!is_carried_over(traits)) continue;
      const model::KeyRange range = traits.owner == model::RowOwner::kItem ? to_.state.applied.range : model::KeyRange{};
      auto rows = folder_.store().items().scan(from_.state->space, traits.kind, range, kRebuildScan);
      for (; rows.valid(); rows.next()) {
        if (const auto key = storage::own_key(*from_.state, traits.kind, rows.key()))
          take(traits.kind, std::string(*key), std::string(rows.value()));
      }
      if (auto status = rows.status(); !status) return status;
    }
    return {};
  }

  // Entries hold whole items, so the applied part of the log still has the lost ones that were written lately.
  storage::Result<void> repeat_applied_writes() {
    if (!copy_.rows_lost || !from_.state || !from_.log || !copy_.has_log) return {};
    const raft::Index first = from_.log->first(), applied = from_.state->applied.index;
    if (!folder_.is_readable(from_.address, first, applied)) return {};  // a part of it could replace newer items
    const auto repeat = [&](const cluster::LogHeader& header, const raft::Entry& entry) -> storage::Result<void> {
      if (header.kind != cluster::LogKind::kWrite) return {};
      const auto write = cluster::decode_write_body(cluster::log_body(*entry.data));
      if (!write) return folder_.damaged(copy_.holder, cluster::log_entry_error_text(write.error()));
      std::vector<model::RowWrite> rows;
      for (const cluster::WriteOperationView& operation : write->operations) cluster::add_rows_of(operation, rows);
      for (model::RowWrite& row : rows) take(row.kind, std::move(row.key), std::move(row.value));
      return {};
    };
    return folder_.read_log(from_.address, first, applied, repeat);
  }

  storage::Result<void> replay_log() {
    std::vector<cluster::StoredRow> known;
    for (const auto& [name, value] : own_rows_) known.push_back({name.first, name.second, value});
    if (from_.state) {
      auto locks = folder_.store().items().scan(from_.state->space, model::RowKind::kLock, from_.state->applied.range);
      for (; locks.valid(); locks.next())
        known.push_back({model::RowKind::kLock, std::string(locks.key()), std::string(locks.value())});
      if (auto status = locks.status(); !status) return status;
    }
    cluster::ItemMachine machine(std::nullopt);
    const auto install = machine.prepare_install(known);
    if (!install) return folder_.damaged(copy_.holder, cluster::log_entry_error_text(install.error()));
    (*install)();
    const auto apply = [&](const cluster::LogHeader& header, const raft::Entry& entry) -> storage::Result<void> {
      cluster::ApplyResult result;
      const auto applied = machine.apply(header, cluster::log_body(*entry.data), result);
      if (!applied) return folder_.damaged(copy_.holder, cluster::log_entry_error_text(applied.error()));
      for (model::RowWrite& row : result.rows) take(row.kind, std::move(row.key), std::move(row.value));
      return {};
    };
    const raft::Index applied = from_.state ? from_.state->applied.index : 0;
    if (auto read = folder_.read_log(from_.address, applied + 1, copy_.last, apply); !read) return read;
    if (copy_.partition == copy_.holder) return {};
    own_rows_.clear();  // the last entry was the split that made this half
    for (model::RowWrite& row : machine.rows_of_new_half()) take(row.kind, std::move(row.key), std::move(row.value));
    return {};
  }

  const SurvivingFolder& folder_;
  const GroupCopy& copy_;
  const storage::RecoveredReplica from_;
  NewReplica& to_;
  std::map<std::pair<model::RowKind, std::string>, std::string> own_rows_;  // the few that are not about an item
};

// The open shard ends: a consumer may have finished it already, in the history that is lost.
void continue_stream(cluster::StreamShards shards, const model::Table& table, NewReplica& replica) {
  cluster::LogHeader entry;
  entry.partition = replica.state.partition;
  entry.index = replica.state.applied.index;
  entry.stamp = replica.state.applied.stamp;
  std::vector<model::RowWrite> rows;
  shards.table_changed(table, entry, rows);
  if (rows.empty()) shards.roll({}, entry, rows);
  for (model::RowWrite& row : rows) replica.write(row.kind, std::move(row.key), std::move(row.value));
}

// Each lock that is to be committed becomes a decided transaction of its own, with its item as the home. The node then commits it
// as any other, with stream records and index entries, whatever the original home remembers.
void decide_locks(const TransactionFindings& transactions, const model::Table& table, NewReplica& replica) {
  const auto locks = transactions.to_commit.find(table.id);
  if (locks == transactions.to_commit.end()) return;
  const model::KeyRange& range = replica.state.applied.range;
  for (auto at = locks->second.lower_bound(range.from); at != locks->second.end() && range.contains(at->first); ++at) {
    auto [key, lock] = *at;
    lock.transaction = lock.attempt;
    lock.home_table = table.name;
    lock.home_id = table.id;
    lock.home_key = key;
    cluster::TransactionRecord record;
    record.changed = replica.state.applied.stamp;
    record.decided = lock.attempt;
    record.locks.push_back({table.name, key, lock.at, table.id});
    const std::string record_key = cluster::transaction_record_key(key, lock.transaction);
    replica.write(model::RowKind::kLock, key, cluster::encode_lock(key, lock));
    replica.write(model::RowKind::kTransaction, record_key, cluster::encode_transaction_record(record_key, record));
  }
}

// Where rows were lost, those that follow from an item are made again. Item collections are counted when they are next written.
void derive_rows(const model::Table& table, std::string_view key, const model::ItemRecord& record, NewReplica& replica) {
  if (record.header.kind == model::RecordKind::kTombstone) {
    const std::string expiry = model::encode_expiry_key(model::tombstone_seconds(record.header.stamp), key);
    replica.write(model::RowKind::kTtl, expiry, std::string(model::kTombstoneExpiry));
  }
  if (record.header.kind != model::RecordKind::kItem) return;
  if (const auto seconds = model::expiry_seconds(table.time_to_live, record.item))
    replica.write(model::RowKind::kTtl, model::encode_expiry_key(*seconds, key), std::string());
  for (const model::LocalIndex& index : table.local_indexes) {
    const auto entry = model::index_entry(table, index, record.item);
    if (!entry) continue;
    model::ItemRecordHeader header = record.header;
    header.item_bytes = entry->size_bytes;
    replica.write(model::RowKind::kLocalIndex, entry->key, model::encode_item_record(entry->key, header, entry->item));
  }
}

class StoreRebuilder {
 public:
  StoreRebuilder(const RecoveryPlan& plan, const TransactionFindings& transactions, std::span<const SurvivingFolder> folders,
                 model::Stamp now, storage::Store& store)
      : plan_(plan), transactions_(transactions), folders_(folders), now_(now), store_(store) {
    for (const RecoveredPartition& one : plan.partitions) sources_[one.partition.id] = one.source;
  }

  // With its global indexes. Returns the number of items.
  storage::Result<uint64_t> write_table(const model::Table& table) {
    IndexReplicas indexes;
    for (const model::GlobalIndex& index : table.global_indexes) {
      for (const cluster::Partition* partition : plan_.state.partitions_of(index.id)) {
        auto replica = NewReplica::begin(store_.items(), *partition, std::nullopt, now_);
        if (!replica) return storage::Failure(replica.error());
        replica->write_schema(*plan_.state.find(index.id));
        indexes[index.id].emplace(partition->range.from, std::move(*replica));
      }
    }
    uint64_t items = 0;
    for (const cluster::Partition* partition : plan_.state.partitions_of(table.id)) {
      auto replica = NewReplica::begin(store_.items(), *partition, sources_.at(partition->id), now_);
      if (!replica) return storage::Failure(replica.error());
      if (auto filled = fill(table, *replica); !filled) return storage::Failure(filled.error());
      if (auto counted = count_and_index(table, *replica, indexes); !counted) return storage::Failure(counted.error());
      if (auto finished = replica->finish(); !finished) return storage::Failure(finished.error());
      items += replica->state.applied.items;
    }
    for (auto& [id, replicas] : indexes) {
      for (auto& [from, replica] : replicas) {
        if (auto finished = replica.finish(); !finished) return storage::Failure(finished.error());
      }
    }
    return items;
  }

  storage::Result<void> write_metadata() {
    const cluster::ClusterState& state = plan_.state;
    cluster::Partition group;
    group.range_epoch = 0;                                     // it never splits
    const cluster::NodeRecord* node = state.find(plan_.node);  // a single process has none
    group.first_leader = node != nullptr ? node->metadata_replica : plan_.metadata.replica;
    auto replica = NewReplica::begin(store_.items(), group, plan_.metadata, now_);
    if (!replica) return storage::Failure(replica.error());
    cluster::MetadataMachine machine({}, {}, {});  // which knows the rows of each change
    const auto write = [&](cluster::MetadataChange change) {
      cluster::MetadataBody body;
      body.changes.push_back(std::move(change));
      cluster::LogHeader header;
      header.kind = cluster::LogKind::kMetadata;
      cluster::ApplyResult result;
      const bool applied = machine.apply(header, cluster::encode_metadata_body(body), result).ok();
      STATOR_ASSERT(applied, "what was just encoded can be read");
      for (model::RowWrite& row : result.rows) replica->write(row.kind, std::move(row.key), std::move(row.value));
    };
    cluster::MetadataChange identity;
    identity.kind = cluster::MetadataChange::Kind::kPutCluster;
    identity.cluster = {state.cluster_id, state.active_version};
    if (state.bootstrapped()) write(std::move(identity));
    write(cluster::put(state.allocated));
    for (const auto& [id, node] : state.nodes) write(cluster::put(node));
    for (const auto& [name, table] : state.tables) write(cluster::put(table));
    for (const auto& [id, partition] : state.partitions) write(cluster::put(partition));
    for (const auto& [id, value] : state.documents.by_id()) write(cluster::put(model::DocumentChange{id, value}));
    return replica->finish();
  }

 private:
  using IndexReplicas = std::map<model::TableId, std::map<std::string, NewReplica>>;  // each by its first key

  storage::Result<void> fill(const model::Table& table, NewReplica& replica) {
    cluster::StreamShards shards;
    if (const std::optional<GroupCopy>& source = sources_.at(replica.state.partition)) {
      const SurvivingFolder& folder = folders_[source->folder];
      auto from = folder.replica({source->holder, source->holder_replica});
      if (!from) return storage::Failure(from.error());
      PartitionCopier copier(folder, *source, std::move(*from), replica);
      auto copied = copier.copy_rows();
      if (!copied) return storage::Failure(copied.error());
      shards = std::move(*copied);
      if (auto done = source->rows_lost ? drop_outdated_records(replica) : storage::Result<void>(); !done) return done;
      if (auto kept = copier.copy_stream_records(store_.changes()); !kept) return kept;
    }
    decide_locks(transactions_, table, replica);
    replica.write_schema(table);
    continue_stream(std::move(shards), table, replica);
    return replica.flush();
  }

  // Where the deletion of a row was lost, a key may have both an item and a tombstone. The later one stays.
  storage::Result<void> drop_outdated_records(NewReplica& replica) {
    if (auto flushed = replica.flush(); !flushed) return flushed;
    auto rows = store_.items().scan(replica.state.space, model::RowKind::kTombstone, {}, kRebuildScan);
    for (; rows.valid(); rows.next()) {
      const auto item = store_.items().get(replica.state.space, model::RowKind::kItem, rows.key());
      if (!item) return storage::Failure(item.error());
      if (!*item) continue;
      const auto put = model::decode_item_record_header(rows.key(), **item);
      const auto deletion = model::decode_item_record_header(rows.key(), rows.value());
      if (!put || !deletion) continue;  // count_and_index() reports it
      const bool deleted =
          model::WriteVersion{put->stamp, put->origin_region} < model::WriteVersion{deletion->stamp, deletion->origin_region};
      replica.write(deleted ? model::RowKind::kItem : model::RowKind::kTombstone, std::string(rows.key()), std::nullopt);
    }
    return rows.status();
  }

  // An index's own copies may be ahead of the table's or behind them. A node counts local indexes when it opens the replica.
  storage::Result<void> count_and_index(const model::Table& table, NewReplica& replica, IndexReplicas& indexes) {
    const std::optional<GroupCopy>& source = sources_.at(replica.state.partition);  // without one there are no rows
    storage::RecordIterator rows(store_.items(), replica.state.space, {});
    for (; rows.valid(); rows.next()) {
      const auto record = model::decode_item_record(rows.key(), rows.value());
      if (!record) return folders_[source->folder].damaged(replica.state.partition, model::record_error_text(record.error()));
      if (source->rows_lost) derive_rows(table, rows.key(), *record, replica);
      if (record->header.kind != model::RecordKind::kItem) continue;
      replica.count_item(record->header.item_bytes);
      for (const model::GlobalIndex& index : table.global_indexes) {
        const auto entry = model::index_entry(table, index, record->item);
        if (!entry) continue;
        NewReplica& holder = std::prev(indexes.at(index.id).upper_bound(entry->key))->second;
        model::ItemRecordHeader header;
        header.version_index = record->header.version_index;
        header.version_ordinal = record->header.version_ordinal;
        header.stamp = holder.state.applied.stamp;
        header.schema_version = holder.state.applied.schema_version;
        header.item_bytes = entry->size_bytes;
        holder.write(model::RowKind::kItem, entry->key, model::encode_item_record(entry->key, header, entry->item));
        holder.count_item(entry->size_bytes);
      }
    }
    return rows.status();
  }

  const RecoveryPlan& plan_;
  const TransactionFindings& transactions_;
  const std::span<const SurvivingFolder> folders_;
  const model::Stamp now_;
  storage::Store& store_;
  std::map<model::PartitionId, std::optional<GroupCopy>> sources_;
};

}  // namespace

storage::Result<void> rebuild_store(const RecoveryPlan& plan, const TransactionFindings& transactions,
                                    std::span<const SurvivingFolder> folders, model::Stamp now, storage::Store& store,
                                    const std::function<void(const model::Table&, uint64_t)>& done) {
  StoreRebuilder rebuilder(plan, transactions, folders, now, store);
  for (const auto& [name, table] : plan.state.tables) {
    if (table.index_of) continue;
    const auto items = rebuilder.write_table(table);
    if (!items) return storage::Failure(items.error());
    if (!table.hidden()) done(table, *items);
  }
  if (auto written = rebuilder.write_metadata(); !written) return written;
  if (auto synced = store.changes().sync(); !synced) return synced;
  if (auto synced = store.items().sync(); !synced) return storage::Failure(synced.error());
  return store.close();
}

}  // namespace stator::server
