// CancelJobs, Stator's own: ends the backups and exports of a table that are under way, or the restore or import that fills it.
// CancelBackup names one backup, which is the only way to end that of a deleted table.
// The nodes stop a job once its record has ended (actors/backup/backup_actor.h). Pure.
#include "api/operations/backups/cancel_jobs.h"

#include "api/operations/backups/missing_record.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/export_record.h"
#include "api/operations/shared/import_record.h"
#include "api/operations/shared/record_request.h"
#include "api/operations/shared/stop_archiving.h"
#include "api/operations/shared/table_description.h"
#include "api/shapes/record_shapes.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

constexpr Member kCancelJobsMembers[] = {{"TableName", &shapes::kTableNameOrArn, kRequired}};
constexpr Shape kCancelJobsInput = structure_of("CancelJobsInput", kCancelJobsMembers);
constexpr Member kCancelBackupMembers[] = {{"BackupArn", &shapes::kBackupArn, kRequired}};
constexpr Shape kCancelBackupInput = structure_of("CancelBackupInput", kCancelBackupMembers);
constexpr std::string_view kCancelledMessage = "It was cancelled";

StaticAnswer cancelled_answer(size_t jobs) { return {R"({"Cancelled":)" + std::to_string(jobs) + "}"}; }

template <class Record>
Record cancelled(Record record, model::Stamp now) {
  record.status = TransferStatus::kFailed;
  record.ended = now;
  record.outcome.failure_code = "Cancelled";
  record.outcome.failure_message = kCancelledMessage;
  return record;
}

// Returns the number of jobs.
size_t cancel_filling(const TableView& tables, const model::Table& table, const model::Restore& restore, model::Stamp now,
                      Effects& effects) {
  effects.tables.push_back({TableChange::Kind::kDelete, table});
  if (auto record = restore.imports() ? find_import(tables, restore.backup) : std::nullopt) {
    effects.documents.push_back(put_import(cancelled(std::move(*record), now)));
  } else {
    note_restore_failure(tables, table.name, kCancelledMessage, now, effects);
  }
  return 1;
}

size_t cancel_readers(const TableView& tables, const model::Table& table, model::Stamp now, Effects& effects) {
  const DocumentKey backups{model::DocumentKind::kBackup, DocumentIndex::kCreating, table.uuid};
  tables.list_indexed(backups, "", [&](const std::string& id, const std::string& document) {
    auto backup = decode_backup(id, document);
    if (!backup) return true;
    backup->status = BackupRecord::Status::kDeleted;
    effects.documents.push_back(put_backup(*backup));
    return true;
  });
  if (table.archived && !find_recovery(tables, table)) {
    effects.tables.push_back({TableChange::Kind::kUpdate, table});
    effects.tables.back().table.archived = false;
  }
  const DocumentKey exports{model::DocumentKind::kExport, DocumentIndex::kOpen};
  tables.list_indexed(exports, "", [&](const std::string& id, const std::string& document) {
    auto record = decode_export(id, document);
    if (record && record->status == TransferStatus::kInProgress && record->uuid == table.uuid)
      effects.documents.push_back(put_export(cancelled(std::move(*record), now)));
    return true;
  });
  return effects.documents.size();
}

Evaluation evaluate_cancel_jobs(const TableView& tables, const Request& request, model::Stamp now) {
  const model::Table* table = find_described_table(tables, request);
  if (table == nullptr) return table_not_found(request.table_name).error;
  Effects effects;
  const std::optional<model::Restore>& restore = table->restore;
  const size_t jobs =
      restore ? cancel_filling(tables, *table, *restore, now, effects) : cancel_readers(tables, *table, now, effects);
  effects.answer = cancelled_answer(jobs);
  if (effects.tables.empty() && effects.documents.empty()) return std::move(effects.answer);
  return effects;
}

Result<std::shared_ptr<Request>> read_cancel_backup(const json::Value& body) {
  return read_record_request(body, "BackupArn", "backup");
}

Evaluation evaluate_cancel_backup(const TableView& tables, const Request& request, model::Stamp /*now*/) {
  const RecordName& asked = static_cast<const RecordRequest&>(request).record;
  auto backup = find_backup(tables, asked.id);
  if (!backup || backup->table.name != asked.table)
    return missing_record(tables, {model::DocumentKind::kBackup, asked.id}, decode_backup, backup_not_found(asked.arn).error);
  if (backup->status != BackupRecord::Status::kCreating) return Answer(cancelled_answer(0));
  backup->status = BackupRecord::Status::kDeleted;
  Effects effects;
  effects.answer = cancelled_answer(1);
  effects.documents.push_back(put_backup(*backup));
  stop_archiving(tables, *backup, effects);
  return effects;
}

}  // namespace

constinit const RecordOperation kCancelBackup("CancelBackup", kCancelBackupInput, true, read_cancel_backup,
                                              evaluate_cancel_backup);
constinit const RecordOperation kCancelJobs("CancelJobs", kCancelJobsInput, true, read_table_request, evaluate_cancel_jobs);

}  // namespace stator::api
