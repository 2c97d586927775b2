// Reads the records through group 0's indexes.
#include "actors/streams/open_records.h"

#include <utility>

#include "api/operations/shared/archive_record.h"
#include "api/regions/restore_grant.h"

namespace stator::actors {

OpenRecords OpenRecords::of(const cluster::ClusterState& state) {
  OpenRecords open;
  const auto open_of = [](model::DocumentKind kind) { return api::DocumentKey{kind, api::DocumentIndex::kOpen}; };
  state.documents.list_indexed(open_of(model::DocumentKind::kBackup), "",
                               [&](const std::string& id, const std::string& document) {
                                 if (auto granted = api::decode_restore_grant(id, document))
                                   open.grants.push_back(std::move(*granted));
                                 if (!api::is_backup_id(id)) return true;
                                 if (auto backup = api::decode_backup(id, document)) {
                                   open.backups.push_back(std::move(*backup));
                                 } else {
                                   open.unreadable.push_back("backup/" + id);
                                 }
                                 return true;
                               });
  const auto add_in_progress = [&](model::DocumentKind kind, const std::string& job, auto decode, auto& records) {
    state.documents.list_indexed(open_of(kind), "", [&](const std::string& id, const std::string& document) {
      if (auto record = decode(id, document)) {
        records.push_back(std::move(*record));
      } else {
        open.unreadable.push_back(job + "/" + id);
      }
      return true;
    });
  };
  add_in_progress(model::DocumentKind::kExport, "export", api::decode_export, open.exports);
  add_in_progress(model::DocumentKind::kBulkPut, "bulk_put", api::decode_bulk_record, open.bulk_puts);
  return open;
}

std::vector<api::BackupRecord> expired_backups(const cluster::ClusterState& state, model::Stamp now,
                                               const std::function<bool(const std::string& id)>& is_in_use) {
  constexpr size_t kExpiriesMax = 16;
  const api::DocumentKey by_expiry{model::DocumentKind::kBackup, api::DocumentIndex::kExpiring};
  size_t bytes = state.documents.totals(by_expiry).bytes;
  std::vector<api::BackupRecord> expired;
  state.documents.list_indexed(by_expiry, "", [&](const std::string& id, const std::string& document) {
    auto backup = api::decode_backup(id, document);
    if (!backup || (backup->expires > now && bytes <= api::kAutomaticBackupsBytesMax)) return false;
    bytes -= model::document_bytes(id, document);
    if (!is_in_use(id)) expired.push_back(std::move(*backup));
    return expired.size() < kExpiriesMax;
  });
  return expired;
}

}  // namespace stator::actors
