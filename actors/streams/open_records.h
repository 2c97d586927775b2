// OpenRecords: the backups, exports, bulk puts and restores in group 0's documents that may still cause work. A cluster can have
// thousands that are finished; those are not read. A plain value; pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/bulk_record.h"
#include "api/operations/shared/export_record.h"
#include "cluster/metadata/cluster_state.h"

namespace stator::actors {

struct OpenRecords {
  static OpenRecords of(const cluster::ClusterState& state);

  std::vector<api::BackupRecord> backups;  // those that are being made or deleted
  std::vector<api::ExportRecord> exports;  // those in progress
  std::vector<api::BulkRecord> bulk_puts;  // likewise
  std::vector<model::Restore> grants;      // restores that other regions may make from this one's archive
  std::vector<std::string> unreadable;     // "backup/ID", "export/ID" or "bulk_put/ID"
};

// The next few automatic backups to delete: those that have expired, and the oldest of those that exceed
// api::kAutomaticBackupsBytesMax. A backup that is in use is left out, and no younger one goes in its place.
std::vector<api::BackupRecord> expired_backups(const cluster::ClusterState& state, model::Stamp now,
                                               const std::function<bool(const std::string& id)>& is_in_use);

}  // namespace stator::actors
