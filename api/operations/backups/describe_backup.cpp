// DescribeBackup. Pure.
#include "api/operations/backups/missing_record.h"
#include "api/operations/shared/absent_feature.h"
#include "api/operations/backups/backup_operations.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/record_request.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"BackupArn", &kBackupArn, kRequired},
};
constexpr Shape kInput = structure_of("DescribeBackupInput", kMembers);

Result<std::shared_ptr<Request>> read_describe_backup(const json::Value& body) {
  return read_record_request(body, "BackupArn", "backup");
}

Evaluation evaluate_describe_backup(const TableView& tables, const Request& request, model::Stamp) {
  const RecordName& asked = static_cast<const RecordRequest&>(request).record;
  const auto backup = find_backup(tables, asked.id);
  if (!backup || backup->table.name != asked.table) {
    Error error = backup_not_found(asked.arn).error;
    if (const std::string reason = find_backup_failure(tables, asked.table + "/" + asked.id); !reason.empty())
      error.message += ". It failed: " + reason;
    return missing_record(tables, {model::DocumentKind::kBackup, asked.id}, decode_backup, error);
  }
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("BackupDescription");
  write_backup_description(request.region, *backup, out);
  out.end_object();
  if (backup->status == BackupRecord::Status::kCreating)
    answer.json = with_wait_reason(tables, "backup/" + backup->id, std::move(answer.json));
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kDescribeBackup("DescribeBackup", kInput, false, read_describe_backup, evaluate_describe_backup);

}  // namespace stator::api
