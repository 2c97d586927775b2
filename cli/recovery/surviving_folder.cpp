// A replica's applied state, and the log behind it.
#include "cli/recovery/surviving_folder.h"

#include "cli/settings/aws_settings.h"
#include "cli/settings/master_key_source.h"
#include "cluster/log/split.h"
#include "cluster/metadata/metadata_machine.h"
#include "raft/membership.h"

namespace stator::cli {
namespace {

constexpr size_t kSurvivorReadBytes = size_t{1} << 20U;

}  // namespace

storage::Result<OfflineStore> OfflineStore::open(storage::FileSystem& disk, const std::string& path,
                                                 const model::MasterKeys* keys, bool encrypt) {
  auto encryption = storage::Encryption::open(disk, path, keys, encrypt, [](bool, const std::string&) {});
  if (!encryption) return storage::Failure(encryption.error());
  auto store = storage::Store::open(*encryption ? (*encryption)->files() : disk, path);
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
  auto opened = OfflineStore::open(disk, path, keys->get(), storage::Encryption::is_on(disk, path));
  if (!opened) return storage::Failure(opened.error());
  SurvivingFolder folder;
  folder.file_ = std::move(file);
  folder.keys_ = std::move(*keys);
  folder.opened_ = std::move(*opened);
  return folder;
}

storage::Failure SurvivingFolder::damaged(model::PartitionId partition, std::string_view what) const {
  return storage::Failure(storage::Error{storage::ErrorCode::kCorruption,
                                         "Partition " + std::to_string(partition.value) + " cannot be read: " + std::string(what),
                                         path()});
}

storage::Result<void> SurvivingFolder::read_log(storage::ReplicaAddress replica, raft::Index from, raft::Index last,
                                                const EntryVisitor& visit) const {
  while (from <= last) {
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
  copy.has_log = replica.log && replica.log->base.index <= copy.last && copy.last <= replica.log->last;
  if (copy.has_log) {
    const auto term = store().log().term(replica.address, copy.last);
    if (!term) return storage::Failure(term.error());
    copy.has_log = *term == copy.term;
  }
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
  if (copy.has_log) {
    if (auto read = read_log(replica.address, copy.last + 1, replica.log->last, follow); !read) return read;
  }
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
  std::vector<cluster::StoredRow> rows;
  for (const model::RowKind kind : cluster::MetadataMachine::kRowKinds) {
    if (!replica->state) break;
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
  const raft::Index applied = replica->state ? replica->state->applied.index : 0;
  if (auto read = read_log(replica->address, applied + 1, copy.last, apply); !read) return storage::Failure(read.error());
  if (state->active_version > cluster::kLogFormatVersion) return damaged({}, "a newer version wrote it");
  return std::move(*state);
}

storage::Result<std::vector<GroupCopy>> SurvivingFolder::partition_copies(size_t number,
                                                                          const cluster::ClusterState& state) const {
  std::vector<GroupCopy> copies;
  for (const storage::RecoveredReplica& replica : store().recovered()) {
    if (!replica.address.partition) continue;
    GroupCopy copy;
    copy.folder = number;
    if (!replica.state) {
      const cluster::Partition* partition = state.partitions.get(replica.address.partition);
      if (partition == nullptr || partition->parent) continue;  // dropped; or it still waits for its first snapshot
      copy.table = partition->table;
      copy.range = cluster::first_range(*partition);
    }
    if (auto added = add_copies(std::move(copy), replica, copies); !added) return storage::Failure(added.error());
  }
  return copies;
}

}  // namespace stator::cli
