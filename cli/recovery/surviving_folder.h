// The data folder of a stopped node, opened to find out what it holds. Its replicas are only read. Blocks on the disk.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/recovery/recovery_plan.h"
#include "cli/settings/security_settings.h"
#include "model/master_key.h"
#include "storage/files/cluster_file.h"
#include "storage/files/encryption.h"
#include "storage/store.h"

namespace stator::cli {

// A store with the encryption below it.
struct OfflineStore {
  std::unique_ptr<storage::Encryption> encryption;  // null: none
  std::unique_ptr<storage::Store> store;

  static storage::Result<OfflineStore> open(storage::FileSystem& disk, const std::string& path, const model::MasterKeys* keys,
                                            bool encrypt);
};

class SurvivingFolder {
 public:
  // Fails if a process has the folder open. Requires that `file` is its CLUSTER file, and that `disk` outlives this.
  static storage::Result<SurvivingFolder> open(storage::FileSystem& disk, const std::string& path, storage::ClusterFile file,
                                               const KeySource& master_key);

  storage::Store& store() const { return *opened_.store; }
  const std::string& path() const { return store().folder().path(); }
  const storage::ClusterFile& cluster_file() const { return file_; }
  const model::MasterKeys* keys() const { return keys_.get(); }  // null: it has none
  bool encrypted() const { return opened_.encryption && opened_.encryption->encrypts(); }

  // Nothing if the replica never got an entry. `number`: of this folder among the survivors.
  storage::Result<std::optional<GroupCopy>> metadata_copy(size_t number) const;
  storage::Result<cluster::ClusterState> metadata(const GroupCopy& copy) const;
  // Of the partitions of tables. `state` gives the first range of those of which nothing is applied.
  storage::Result<std::vector<GroupCopy>> partition_copies(size_t number, const cluster::ClusterState& state) const;

  // Calls `visit` for the log entries from `from` to `last`, in order, each checked. It may move the entry's bytes elsewhere.
  using EntryVisitor = std::function<storage::Result<void>(const cluster::LogHeader&, const raft::Entry&)>;
  storage::Result<void> read_log(storage::ReplicaAddress replica, raft::Index from, raft::Index last,
                                 const EntryVisitor& visit) const;

  storage::Failure damaged(model::PartitionId partition, std::string_view what) const;

 private:
  storage::Result<void> add_copies(GroupCopy copy, const storage::RecoveredReplica& replica, std::vector<GroupCopy>& out) const;

  storage::ClusterFile file_;
  std::shared_ptr<const model::MasterKeys> keys_;
  OfflineStore opened_;
};

}  // namespace stator::cli
