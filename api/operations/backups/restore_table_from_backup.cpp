// RestoreTableFromBackup. Pure.
#include "api/operations/backups/backup_operations.h"
#include "api/operations/backups/missing_record.h"
#include "api/operations/backups/restored_table.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/record_request.h"
#include "api/shapes/restore_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kRestoreTableFromBackupMembers[] = {
    {"TargetTableName", &kTableName, kRequired},
    {"BackupArn", &kBackupArn, kRequired},
    kBillingModeOverride,
    kGlobalIndexOverride,
    kLocalIndexOverride,
    kThroughputOverride,
    kOnDemandOverride,
    kEncryptionOverride,
    kVectorIndexOverride,
};
constexpr Shape kRestoreTableFromBackupInput = structure_of("RestoreTableFromBackupInput", kRestoreTableFromBackupMembers);

Result<std::shared_ptr<Request>> read_restore_backup(const json::Value& body) {
  auto backup = parse_record_arn(*read_text(body, "BackupArn"), "backup");
  if (!backup) return validation_error("Invalid Backup ARN");
  auto request = std::make_shared<RestoreBackupRequest>();
  request->backup = std::move(*backup);
  if (auto done = read_restore(body, *request); !done) return Failure(std::move(done).error());
  request->table_name = request->table_given = request->target;
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_restore_backup(const TableView& tables, const Request& request, model::Stamp stamp) {
  const auto& restoring = static_cast<const RestoreBackupRequest&>(request);
  const RecordName& asked = restoring.backup;
  const auto backup = find_backup(tables, asked.id);
  if (!backup || backup->table.name != asked.table)
    return missing_record(tables, {model::DocumentKind::kBackup, asked.id}, decode_backup, backup_not_found(asked.arn).error);
  if (backup->status != BackupRecord::Status::kAvailable) return backup_in_use("Backup is being created: " + asked.arn).error;
  const model::Table* other = nullptr;
  tables.list("", [&](const model::Table& table) {
    if (table.restore && table.restore->backup == asked.id) other = &table;
    return other == nullptr;
  });
  if (other && other->name == restoring.target)
    return table_in_use("Table: " + restoring.target + " is already being restored from backup: " + asked.arn).error;
  if (other) return backup_in_use("Backup is being used to restore another table: " + asked.arn).error;
  model::Restore restore{backup->id, backup->table.name, backup->table.uuid, backup->moment(), 0};
  return restore_table(tables, restoring, backup->table, std::move(restore), stamp);
}

}  // namespace

constinit const RecordOperation kRestoreTableFromBackup("RestoreTableFromBackup", kRestoreTableFromBackupInput, true,
                                                        read_restore_backup, evaluate_restore_backup);

}  // namespace stator::api
