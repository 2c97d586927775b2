// A replica's applied state, and the log behind it.
#include "server/recovery/surviving_folder.h"

#include <set>

#include "cluster/log/split.h"
#include "cluster/metadata/metadata_machine.h"
#include "model/table_record.h"
#include "raft/membership.h"
#include "server/recovery/lost_states.h"
#include "server/settings/aws_settings.h"
#include "server/settings/master_key_source.h"
#include "storage/files/needed_build.h"
#include "storage/items/shared_space.h"
#include "storage/scrubber.h"

namespace stator::server {
namespace {

constexpr size_t kSurvivorReadBytes = size_t{1} << 20U;

}  // namespace

void DamageList::damage_found(const storage::Error& damage) {
  const os::MutexLock lock(mutex_);
  by_path_.emplace(damage.path, damage.text());
  log_end_lost_ = log_end_lost_ || damage.code == storage::ErrorCode::kLogDamaged;
}

std::vector<std::string> DamageList::sentences() const {
  const os::MutexLock lock(mutex_);
  std::vector<std::string> all;
  for (const auto& [path, sentence] : by_path_) all.push_back(sentence);
  return all;
}

bool DamageList::log_end_lost() const {
  const os::MutexLock lock(mutex_);
  return log_end_lost_;
}

storage::Result<OfflineStore> OfflineStore::open(storage::FileSystem& disk, const std::string& path,
                                                 const model::MasterKeys* keys, bool encrypt, DamageList* damage) {
  if (auto readable = storage::check_needed_build(disk, path, cluster::kLogFormatVersion); !readable)
    return storage::Failure(readable.error());
  auto encryption = storage::Encryption::open(disk, path, keys, encrypt, [](bool, const std::string&) {});
  if (!encryption) return storage::Failure(encryption.error());
  storage::FileSystem& files = *encryption ? (*encryption)->files() : disk;
  auto store = damage != nullptr ? storage::Store::salvage(files, path, *damage) : storage::Store::open(files, path);
  if (!store) return storage::Failure(store.error());
  return OfflineStore{std::move(*encryption), std::move(*store)};
}

storage::Result<SurvivingFolder> SurvivingFolder::open(storage::FileSystem& disk, const std::string& path,
                                                       storage::ClusterFile file, const KeySource& master_key) {
  ServeConfig config;
  config.data_dir = path;
  config.security.master_key = master_key;
  config.cluster.emplace();  // so that no key is made
  auto keys = master_keys_of(config, environment_variable);
  if (!keys) return storage::Failure(storage::Error{storage::ErrorCode::kPermission, keys.error(), path});
  SurvivingFolder folder;
  auto opened = OfflineStore::open(disk, path, keys->get(), storage::Encryption::is_on(disk, path), folder.damage_.get());
  if (!opened) return storage::Failure(opened.error());
  folder.file_ = std::move(file);
  folder.keys_ = std::move(*keys);
  folder.opened_ = std::move(*opened);
  if (auto read = folder.find_damage(); !read) return storage::Failure(read.error());
  return folder;
}

storage::Result<void> SurvivingFolder::find_damage() const {
  storage::Scrubber(store(), 0, *damage_).pass();
  if (damage().empty()) return {};
  // The scrub names damaged table files. Which rows they have lost shows only when these are read.
  const storage::StripedEngine& items = store().items().engine();
  for (size_t i = 0; i < items.stripes(); ++i) {
    const auto rows = items.stripe(i).iterate(nullptr, false);
    for (rows->SeekToFirst(); rows->Valid();) rows->Next();
    if (!rows->status().ok()) return storage::Failure(items.stripe(i).read_error(rows->status()));
  }
  return {};
}

raft::Index SurvivingFolder::first_readable(storage::ReplicaAddress replica, raft::Index from) const {
  const auto& all = store().recovered();
  const auto found = std::ranges::lower_bound(all, replica, {}, &storage::RecoveredReplica::address);
  return found != all.end() && found->rows_behind && found->state ? std::max(from, found->log->first()) : from;
}

bool SurvivingFolder::is_readable(storage::ReplicaAddress replica, raft::Index from, raft::Index last) const {
  return read_log(replica, from, last, [](const cluster::LogHeader&, const raft::Entry&) { return storage::Result<void>(); })
      .ok();
}

// The metadata changes so seldom that its log has often never been cut.
bool SurvivingFolder::log_replaces_rows(const GroupCopy& copy) const {
  const storage::ReplicaAddress replica{copy.holder, copy.holder_replica};
  return copy.in_damaged_folder && copy.has_log && store().log().state(replica)->base.index == 0 &&
         is_readable(replica, 1, copy.last);
}

bool SurvivingFolder::may_lack_records(const storage::PartitionState& state) const {
  if (state.changes_extent.begin != 0 || state.last_change != 0)
    return state.last_change > store().changes().last(storage::changes_of(state));
  // An older version recorded neither. Only a partition with shards has records that a reader could miss.
  const auto shards = store().items().scan(state.space, model::RowKind::kShard, {});
  return shards.valid() || !shards.status().ok();
}

// Requires that `copy` is as of the applied state.
void SurvivingFolder::note_losses(GroupCopy& copy, const storage::RecoveredReplica& replica) const {
  copy.in_damaged_folder = !damage().empty();
  copy.log_end_lost = damage_->log_end_lost();
  if (!replica.state) return;
  const storage::PartitionState& state = *replica.state;
  const storage::StripedEngine& items = store().items().engine();
  const auto is_lost = [&](size_t stripe, const std::string& first, const std::string& last) {
    return store().lost_rows().find(items.stripe(stripe).path(), first, last).has_value();
  };
  const std::string state_key = storage::partition_state_key(state.partition), space = storage::space_prefix(state.space);
  copy.rows_lost = replica.rows_behind || is_lost(0, state_key, state_key);
  for (size_t i = 0; i < (state.partition ? items.stripes() : 1); ++i) copy.rows_lost |= is_lost(i, space, space + '\xff');

  if (!state.partition && copy.rows_lost && log_replaces_rows(copy)) copy.rows_lost = false;

  const storage::ChangesId id = storage::changes_of(state);
  const raft::Index last = store().changes().last(id);
  const std::string shards = storage::kind_prefix(state.space, model::RowKind::kShard);
  copy.shards_lost |= last != 0 && is_lost(0, shards, shards + '\xff');
  copy.records_lost_before = store().changes().intact_from(id);
  if (!copy.in_damaged_folder || !may_lack_records(state)) return;
  if (!copy.has_log || !is_readable(replica.address, std::max(last, replica.log->items_synced) + 1, copy.last))
    copy.records_lost_before = copy.last + 1;
}

storage::Failure SurvivingFolder::damaged(model::PartitionId partition, std::string_view what) const {
  return storage::Failure(storage::Error{storage::ErrorCode::kCorruption,
                                         "Partition " + std::to_string(partition.value) + " cannot be read: " + std::string(what),
                                         path()});
}

storage::Result<void> SurvivingFolder::read_log(storage::ReplicaAddress replica, raft::Index from, raft::Index last,
                                                const EntryVisitor& visit) const {
  for (from = first_readable(replica, from); from <= last;) {
    const auto entries = store().log().read(replica, from, last, kSurvivorReadBytes);
    if (!entries) return storage::Failure(entries.error());
    if (entries->empty()) return damaged(replica.partition, "its log ends early");
    for (const raft::Entry& entry : *entries) {
      const auto header = cluster::decode_log_header(*entry.data);
      if (!header) return damaged(replica.partition, cluster::log_entry_error_text(header.error()));
      if (header->active_version > cluster::kLogFormatVersion) return damaged(replica.partition, "a newer version wrote it");
      if (!cluster::matches(*header, replica.partition, entry)) return damaged(replica.partition, "an entry is out of place");
      if (auto visited = visit(*header, entry); !visited) return visited;
    }
    from = entries->back().index + 1;
  }
  return {};
}

// `copy` has what holds before anything is applied. Adds the replica's copy last, after the halves that its log splits off.
storage::Result<void> SurvivingFolder::add_copies(GroupCopy copy, const storage::RecoveredReplica& replica,
                                                  std::vector<GroupCopy>& out) const {
  copy.partition = copy.holder = replica.address.partition;
  copy.replica = copy.holder_replica = replica.address.replica;
  if (replica.state) {
    const cluster::AppliedState& applied = replica.state->applied;
    copy.table = replica.state->table;
    copy.range = applied.range;
    copy.term = applied.term;
    copy.last = applied.index;
    copy.stamp = applied.stamp;
    copy.schema_version = applied.schema_version;
    copy.members = applied.membership;
  } else if (replica.log) {
    copy.members = replica.log->base.membership;
  }
  // Otherwise a snapshot has replaced the log, or the log is of a replica that was removed.
  const raft::Index next = first_readable(replica.address, copy.last + 1);
  copy.has_log = replica.log && replica.log->base.index < next && copy.last <= replica.log->last;
  if (copy.has_log && next == copy.last + 1) {
    const auto term = store().log().term(replica.address, copy.last);
    if (!term && term.error().code != storage::ErrorCode::kCorruption) return storage::Failure(term.error());
    copy.has_log = !term || *term == copy.term;
  }
  note_losses(copy, replica);
  const auto follow = [&](const cluster::LogHeader& header, const raft::Entry& entry) -> storage::Result<void> {
    const std::string_view body = cluster::log_body(*entry.data);
    copy.term = entry.term;
    copy.last = entry.index;
    copy.stamp = header.stamp;
    copy.schema_version = std::max(copy.schema_version, header.schema_version + 1);  // it may be a schema entry
    if (header.kind == cluster::LogKind::kMembership) copy.members = raft::decode_membership(body).value_or(raft::Membership{});
    if (header.kind != cluster::LogKind::kSplit) return {};
    const auto split = cluster::decode_split_body(body);
    if (!split || split->at <= copy.range.from || !copy.range.contains(split->at)) return damaged(copy.partition, "a bad split");
    GroupCopy half = copy;
    half.partition = split->right;
    half.members = cluster::first_members(*split);
    for (const cluster::Split::Half& one : split->replicas) {
      if (one.replica == copy.replica) half.replica = one.right;
    }
    half.range.from = copy.range.to = split->at;
    out.push_back(std::move(half));
    return {};
  };
  // The copy ends before the first entry that a damaged file has lost.
  raft::Index last = copy.has_log ? replica.log->last : 0;
  for (raft::Index index = next; copy.in_damaged_folder && index <= last; ++index) {
    const auto entry = store().log().read(replica.address, index, index, 0);
    if (entry) continue;
    if (entry.error().code != storage::ErrorCode::kCorruption) return storage::Failure(entry.error());
    copy.log_end_lost = true;
    last = index - 1;
  }
  if (auto read = read_log(replica.address, next, last, follow); !read) return read;
  if (copy.last != 0) out.push_back(std::move(copy));
  return {};
}

storage::Result<std::optional<GroupCopy>> SurvivingFolder::metadata_copy(size_t number) const {
  std::vector<GroupCopy> copies;
  for (const storage::RecoveredReplica& replica : store().recovered()) {
    if (replica.address.partition || replica.address.replica != file_.metadata_replica) continue;
    GroupCopy copy;
    copy.folder = number;
    if (auto added = add_copies(copy, replica, copies); !added) return storage::Failure(added.error());
  }
  return copies.empty() ? std::nullopt : std::optional(copies.back());
}

storage::Result<cluster::ClusterState> SurvivingFolder::metadata(const GroupCopy& copy) const {
  const auto replica = store().replica({copy.holder, copy.holder_replica});
  if (!replica) return storage::Failure(replica.error());
  const bool from_rows = replica->state && !log_replaces_rows(copy);
  std::vector<cluster::StoredRow> rows;
  for (const model::RowKind kind : cluster::MetadataMachine::kRowKinds) {
    if (!from_rows) break;
    auto scan = store().items().scan(replica->state->space, kind, {});
    for (; scan.valid(); scan.next()) rows.push_back({kind, std::string(scan.key()), std::string(scan.value())});
    if (auto status = scan.status(); !status) return storage::Failure(status.error());
  }
  auto state = cluster::MetadataMachine::restore(rows);
  if (!state) return damaged({}, cluster::log_entry_error_text(state.error()));
  const auto apply = [&](const cluster::LogHeader& header, const raft::Entry& entry) -> storage::Result<void> {
    if (header.kind != cluster::LogKind::kMetadata) return {};
    const auto body = cluster::decode_metadata_body(cluster::log_body(*entry.data));
    if (!body) return damaged({}, cluster::log_entry_error_text(body.error()));
    for (const cluster::MetadataChange& change : body->changes) state->apply(change);
    return {};
  };
  const raft::Index applied = from_rows ? replica->state->applied.index : 0;
  if (auto read = read_log(replica->address, applied + 1, copy.last, apply); !read) return storage::Failure(read.error());
  if (state->active_version > cluster::kLogFormatVersion) return damaged({}, "a newer version wrote it");
  return std::move(*state);
}

std::optional<model::Table> SurvivingFolder::definition(const GroupCopy& copy) const {
  const auto state = store().items().partition_state(copy.holder);
  if (!state) return std::nullopt;
  const model::RowKind kind = model::RowKind::kSchema;
  const auto row = store().items().get(state->space, kind, storage::stored_key(*state, kind, {}));
  if (!row || !*row) return std::nullopt;
  auto table = model::decode_table_record(**row);
  return table ? std::optional(std::move(*table)) : std::nullopt;
}

storage::Result<uint64_t> SurvivingFolder::replace_lost_states(const cluster::ClusterState& state) {
  auto lost = find_lost_states(*this, state);
  if (!lost) return storage::Failure(lost.error());
  replaced_states_ = std::move(lost->found);
  return lost->unassigned_rows;
}

storage::Result<storage::RecoveredReplica> SurvivingFolder::replica(storage::ReplicaAddress address) const {
  auto stored = store().replica(address);
  if (stored && replaced_states_.contains(address)) stored->state = replaced_states_.at(address);
  return stored;
}

storage::Result<std::vector<GroupCopy>> SurvivingFolder::partition_copies(size_t number,
                                                                          const cluster::ClusterState& state) const {
  std::vector<GroupCopy> copies;
  std::set<model::PartitionId> without_state;  // and with entries, which are not used
  for (storage::RecoveredReplica replica : store().recovered()) {
    if (!replica.address.partition) continue;
    GroupCopy copy;
    if (const auto replaced = replaced_states_.find(replica.address); replaced != replaced_states_.end()) {
      replica.state = replaced->second;
      copy.shards_lost = !state.find(replaced->second.table)->streams.empty();
    }
    copy.folder = number;
    if (!replica.state) {
      const cluster::Partition* partition = state.partitions.get(replica.address.partition);
      if (partition == nullptr || partition->parent) {  // dropped; or it still waits for its first snapshot
        if (replica.log->last > 0) without_state.insert(replica.address.partition);
        continue;
      }
      copy.table = partition->table;
      copy.range = cluster::first_range(*partition);
    }
    if (auto added = add_copies(std::move(copy), replica, copies); !added) return storage::Failure(added.error());
  }
  // Such a half has lost its state to damage. What is left is its copy as of the split, from its parent's log.
  for (GroupCopy& copy : copies) copy.log_end_lost = copy.log_end_lost || without_state.contains(copy.partition);
  return copies;
}

}  // namespace stator::server
