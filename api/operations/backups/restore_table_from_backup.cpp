// RestoreTableFromBackup. Pure.
#include "api/arn.h"
#include "api/operations/backups/backup_operations.h"
#include "api/operations/backups/missing_record.h"
#include "api/operations/backups/restored_table.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/encryption_keys.h"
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
  request->source_region = parse_arn(request->backup.arn).value_or(Arn{}).region;
  if (auto done = read_restore(body, *request); !done) return Failure(std::move(done).error());
  request->table_name = request->table_given = request->target;
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_restore_backup(const TableView& tables, const Request& request, model::Stamp stamp) {
  const auto& restoring = static_cast<const RestoreBackupRequest&>(request);
  const RecordName& asked = restoring.backup;
  const auto source = restoring.find_source(tables, stamp);
  if (!source) return source.error();
  const model::Table* other = nullptr;
  tables.list_subset(TableSubset::kRestoring, "", [&](const model::Table& table) {
    if (table.restore && table.restore->backup == asked.id) other = &table;
    return other == nullptr;
  });
  if (other && other->name == restoring.target)
    return table_in_use("Table: " + restoring.target + " is already being restored from backup: " + asked.arn).error;
  if (other) return backup_in_use("Backup is being used to restore another table: " + asked.arn).error;
  return restore_table(tables, restoring, source->table, source->restore, stamp);
}

}  // namespace

Result<RestoreSource> RestoreBackupRequest::find_source(const TableView& tables, model::Stamp now) const {
  auto found = find_backup(tables, backup.id);
  if (!found || found->table.name != backup.table)
    return Failure(
        missing_record(tables, {model::DocumentKind::kBackup, backup.id}, decode_backup, backup_not_found(backup.arn).error));
  if (found->status != BackupRecord::Status::kAvailable) return backup_in_use("Backup is being created: " + backup.arn);
  if (found->foreign) found->table.kms_key = key_after_move(tables, found->table, now);
  return RestoreSource{found->table, {found->id, found->table.name, found->table.uuid, found->moment(), 0}};
}

constinit const RecordOperation kRestoreTableFromBackup("RestoreTableFromBackup", kRestoreTableFromBackupInput, true,
                                                        read_restore_backup, evaluate_restore_backup);

}  // namespace stator::api
