// DeleteBackup: it is gone at once; its files go after it. Pure.
#include "api/operations/backups/backup_operations.h"
#include "api/operations/backups/missing_record.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/record_request.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kDeleteBackupMembers[] = {
    {"BackupArn", &kBackupArn, kRequired},
};
constexpr Shape kDeleteBackupInput = structure_of("DeleteBackupInput", kDeleteBackupMembers);

Result<std::shared_ptr<Request>> read_delete_backup(const json::Value& body) {
  return read_record_request(body, "BackupArn", "backup");
}

Evaluation evaluate_delete_backup(const TableView& tables, const Request& request, model::Stamp) {
  const RecordName& asked = static_cast<const RecordRequest&>(request).record;
  auto backup = find_backup(tables, asked.id);
  if (!backup || backup->table.name != asked.table)
    return missing_record(tables, {model::DocumentKind::kBackup, asked.id}, decode_backup, backup_not_found(asked.arn).error);
  if (backup->status == BackupRecord::Status::kCreating) return backup_in_use("Backup is being created: " + asked.arn).error;
  if (backup->system())
    return validation_error("Invalid Request: User is not allowed to delete the system backup with arn " + asked.arn +
                            ". It will automatically expire on " + std::to_string(backup->expires.seconds()))
        .error;
  bool restores = false;
  tables.list_subset(TableSubset::kRestoring, "", [&](const model::Table& table) {
    restores = table.restore && table.restore->backup == backup->id;
    return !restores;
  });
  if (restores) return backup_in_use("Backup is being used to restore table: " + asked.arn).error;
  backup->status = BackupRecord::Status::kDeleted;
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("BackupDescription");
  write_backup_description(request.region, *backup, out);
  out.end_object();
  Effects effects;
  effects.answer = std::move(answer);
  effects.documents.push_back(put_backup(*backup));
  return effects;
}

}  // namespace

constinit const RecordOperation kDeleteBackup("DeleteBackup", kDeleteBackupInput, true, read_delete_backup,
                                              evaluate_delete_backup);

}  // namespace stator::api
