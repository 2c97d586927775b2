// The data folder of a stopped node, opened to find out what it holds. No file of it is changed. Blocks on the disk.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/master_key.h"
#include "os/mutex.h"
#include "server/recovery/recovery_plan.h"
#include "server/settings/security_settings.h"
#include "storage/files/cluster_file.h"
#include "storage/files/encryption.h"
#include "storage/store.h"

namespace stator::server {

// The damage that a salvage has met. Thread-safe.
class DamageList final : public storage::StorageObserver {
 public:
  void damage_found(const storage::Error& damage) override;
  void damage_mended(const storage::Error& damage) override { damage_found(damage); }
  // One for each file or folder.
  std::vector<std::string> sentences() const;
  bool log_end_lost() const;

 private:
  mutable os::Mutex mutex_;
  std::map<std::string, std::string> by_path_ GUARDED_BY(mutex_);
  bool log_end_lost_ GUARDED_BY(mutex_) = false;
};

// A store with the encryption below it.
struct OfflineStore {
  std::unique_ptr<storage::Encryption> encryption;  // null: none
  std::unique_ptr<storage::Store> store;

  // With `damage`, which outlives it, the store is salvaged, and can only be read.
  static storage::Result<OfflineStore> open(storage::FileSystem& disk, const std::string& path, const model::MasterKeys* keys,
                                            bool encrypt, DamageList* damage = nullptr);
};

class SurvivingFolder {
 public:
  // Reads all files, and keeps what is intact of damaged ones. Fails if a process has the folder open. Requires that `file` is
  // its CLUSTER file, and that `disk` outlives this.
  static storage::Result<SurvivingFolder> open(storage::FileSystem& disk, const std::string& path, storage::ClusterFile file,
                                               const KeySource& master_key);

  storage::Store& store() const { return *opened_.store; }
  const std::string& path() const { return store().folder().path(); }
  const storage::ClusterFile& cluster_file() const { return file_; }
  const model::MasterKeys* keys() const { return keys_.get(); }  // null: it has none
  bool encrypted() const { return opened_.encryption && opened_.encryption->encrypts(); }

  // A sentence for each damaged file.
  std::vector<std::string> damage() const { return damage_->sentences(); }

  // Nothing if the replica never got an entry. `number`: of this folder among the survivors.
  storage::Result<std::optional<GroupCopy>> metadata_copy(size_t number) const;
  storage::Result<cluster::ClusterState> metadata(const GroupCopy& copy) const;
  // The table as the copy's applied rows have it; nothing if they do not.
  std::optional<model::Table> definition(const GroupCopy& copy) const;
  // Before partition_copies(). Returns the number of readable rows whose table stays unknown.
  storage::Result<uint64_t> replace_lost_states(const cluster::ClusterState& state);
  // As the store has it, but with such a replacement.
  storage::Result<storage::RecoveredReplica> replica(storage::ReplicaAddress address) const;
  // Of the partitions of tables. `state` gives the first range of those of which nothing is applied.
  storage::Result<std::vector<GroupCopy>> partition_copies(size_t number, const cluster::ClusterState& state) const;

  // Whether applied entries that belong in the change log may be in the Raft log alone.
  bool may_lack_records(const storage::PartitionState& state) const;

  // Calls `visit` for the log entries from `from` to `last`, in order, each checked. It may move the entry's bytes elsewhere.
  using EntryVisitor = std::function<storage::Result<void>(const cluster::LogHeader&, const raft::Entry&)>;
  storage::Result<void> read_log(storage::ReplicaAddress replica, raft::Index from, raft::Index last,
                                 const EntryVisitor& visit) const;
  bool is_readable(storage::ReplicaAddress replica, raft::Index from, raft::Index last) const;

  storage::Failure damaged(model::PartitionId partition, std::string_view what) const;

 private:
  storage::Result<void> add_copies(GroupCopy copy, const storage::RecoveredReplica& replica, std::vector<GroupCopy>& out) const;
  storage::Result<void> find_damage() const;
  bool log_replaces_rows(const GroupCopy& copy) const;
  void note_losses(GroupCopy& copy, const storage::RecoveredReplica& replica) const;
  // For a replica whose rows are behind its log, the log's first index if `from` is below it.
  raft::Index first_readable(storage::ReplicaAddress replica, raft::Index from) const;

  std::unique_ptr<DamageList> damage_ = std::make_unique<DamageList>();
  storage::ClusterFile file_;
  std::shared_ptr<const model::MasterKeys> keys_;
  OfflineStore opened_;
  std::map<storage::ReplicaAddress, storage::PartitionState> replaced_states_;
};

}  // namespace stator::server
