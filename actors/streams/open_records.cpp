// One parser serves all documents, so a finished record costs no allocation.
#include "actors/streams/open_records.h"

#include <utility>

#include "api/json_fields.h"
#include "api/operations/shared/archive_record.h"
#include "api/regions/restore_grant.h"

namespace stator::actors {

OpenRecords OpenRecords::of(const cluster::ClusterState& state) {
  OpenRecords open;
  api::json::Parser parser;
  state.documents.list(model::DocumentKind::kBackup, "", [&](const std::string& id, const std::string& document) {
    if (auto granted = api::decode_restore_grant(id, document)) open.grants.push_back(std::move(*granted));
    if (!api::is_backup_id(id)) return true;
    const auto body = parser.parse(document);
    if (body && api::json::text_field(*body, "Status") == "AVAILABLE" && !api::json::member(*body, "Expires")) return true;
    if (auto backup = api::decode_backup(id, document)) {
      open.backups.push_back(std::move(*backup));
    } else {
      open.unreadable.push_back("backup/" + id);
    }
    return true;
  });
  const auto add_in_progress = [&](model::DocumentKind kind, const std::string& job, auto decode, auto& records) {
    state.documents.list(kind, "", [&](const std::string& id, const std::string& document) {
      const auto body = parser.parse(document);
      if (body && api::json::text_field(*body, "Status") != "IN_PROGRESS") return true;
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

}  // namespace stator::actors
