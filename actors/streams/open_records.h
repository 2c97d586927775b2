// OpenRecords: the backups, exports, bulk puts and restores in group 0's documents that may still cause work. A cluster can have
// thousands that are finished; those are parsed, but not decoded. A plain value; pure.
#pragma once

#include <string>
#include <vector>

#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/bulk_record.h"
#include "api/operations/shared/export_record.h"
#include "cluster/metadata/cluster_state.h"

namespace stator::actors {

struct OpenRecords {
  static OpenRecords of(const cluster::ClusterState& state);

  std::vector<api::BackupRecord> backups;  // all but those that are available and never expire
  std::vector<api::ExportRecord> exports;  // those in progress
  std::vector<api::BulkRecord> bulk_puts;  // likewise
  std::vector<model::Restore> grants;      // restores that other regions may make from this one's archive
  std::vector<std::string> unreadable;     // "backup/ID", "export/ID" or "bulk_put/ID"
};

}  // namespace stator::actors
