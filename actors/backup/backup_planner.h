// BackupPlanner: derives the archive's jobs from group 0's records (api/operations/shared/backup_record.h). A table's work
// starts on the node that leads its first partition, and stays there under a lease (actors/runtime/job_leases.h). Deletions
// belong to the leader of group 0. Part of the backup actor's state.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "actors/backup/archive_jobs.h"
#include "actors/backup/archive_owner.h"
#include "actors/streams/holds.h"
#include "api/operations/shared/backup_record.h"

namespace stator::actors {

class BackupPlanner {
 public:
  // Both outlive it, and no step of `jobs` does.
  BackupPlanner(ArchiveClient& client, ArchiveJobs& jobs) : client_(client), jobs_(jobs) {}

  // Cheap while there is no work and the state does not change. Fails while a record cannot be read; the other jobs go on.
  void plan(const JobStep& step);
  void state_changed() { has_work_ = true; }

 private:
  void plan_archive(const cluster::ClusterState& state);
  void plan_expiries(const cluster::ClusterState& state);
  void plan_backup(const cluster::ClusterState& state, const api::BackupRecord& backup);
  void plan_recovery(const cluster::ClusterState& state, const std::string& uuid, const std::string& document);
  std::optional<api::Timeline> next_timeline_to_delete(const std::string& uuid, const api::RecoveryRecord& recovery,
                                                       HistoryUse use) const;
  void plan_timeline_deletion(const std::string& uuid, const api::RecoveryRecord& recovery, HistoryUse use);
  void plan_export(const cluster::ClusterState& state, const api::ExportRecord& record);
  void plan_bulk_put(const cluster::ClusterState& state, const api::BulkRecord& record);
  void plan_restore(const cluster::ClusterState& state, const model::Table& table, const model::Restore& restore);
  void note_unreadable(const std::string& name);

  bool leads_metadata() const { return client_.node().leads_metadata(); }
  // The master key has changed, and this node has to seal the archive's keys with it.
  bool has_keys_to_seal() const;
  // Whether this node leads the table's first partition, or the metadata group if the table is gone.
  bool leads(const cluster::ClusterState& state, const model::Table* table) const;
  // Whether the table's job of that name belongs to this node. Renews its lease.
  bool owns(const cluster::ClusterState& state, const model::Table* table, const std::string& job);
  // `work`, once the archive is known to be there.
  enum class Access : uint8_t { kRead, kWrite };
  ArchiveJob::Work with_archive(Access access, ArchiveJob::Work work);

  ArchiveClient& client_;
  ArchiveJobs& jobs_;
  ArchiveOwner owner_{client_};
  std::shared_ptr<const cluster::ClusterState> planned_;
  OpenRecords open_;            // of planned_
  Holds holds_;                 // of planned_
  api::ArchiveRecord archive_;  // of planned_
  JobTime now_{};
  JobTime idle_until_{};
  bool has_work_ = true;  // for this node or another; or it is not known
  // Deleted tables with nothing to delete yet, by uuid. There may be thousands, so they are examined only once a minute.
  std::set<std::string> kept_histories_;
  JobTime kept_histories_until_{};
  std::set<std::string> unreadable_;
  std::set<std::string> logged_unreadable_;
  std::set<std::string> logged_full_;  // ids of last backups
  std::set<std::string> logged_cancelled_;
  std::atomic<bool> reached_{false};  // the archive has answered once
  std::atomic<bool> adopted_{false};  // other owners' backups were searched for
};

}  // namespace stator::actors
