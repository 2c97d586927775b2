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
  state.documents.list(model::DocumentKind::kExport, "", [&](const std::string& id, const std::string& document) {
    const auto body = parser.parse(document);
    if (body && api::json::text_field(*body, "Status") != "IN_PROGRESS") return true;
    if (auto record = api::decode_export(id, document)) {
      open.exports.push_back(std::move(*record));
    } else {
      open.unreadable.push_back("export/" + id);
    }
    return true;
  });
  return open;
}

}  // namespace stator::actors
