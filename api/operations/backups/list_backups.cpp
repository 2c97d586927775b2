// ListBackups: the oldest first. Of a table that is not there, too: backups outlive it. Pure.
#include <optional>

#include "api/json_edit.h"
#include "api/operations/backups/backup_operations.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/record_request.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Shape kBackupsInputLimit = integer_of("BackupsInputLimit", {1, 100});
constexpr Shape kTimeRangeLowerBound = long_of("TimeRangeLowerBound");
constexpr Shape kTimeRangeUpperBound = long_of("TimeRangeUpperBound");
constexpr std::string_view kBackupTypeFilterValues[] = {"USER", "SYSTEM", "AWS_BACKUP", "ALL"};
constexpr Shape kBackupTypeFilter = enum_of("BackupTypeFilter", kBackupTypeFilterValues);
constexpr Member kMembers[] = {
    {"TableName", &kTableArn},
    {"Limit", &kBackupsInputLimit},
    {"TimeRangeLowerBound", &kTimeRangeLowerBound},
    {"TimeRangeUpperBound", &kTimeRangeUpperBound},
    {"ExclusiveStartBackupArn", &kBackupArn},
    {"BackupType", &kBackupTypeFilter},
};
constexpr Shape kInput = structure_of("ListBackupsInput", kMembers);

struct ListBackupsRequest : Request {
  std::optional<int64_t> from;  // seconds, included
  std::optional<int64_t> to;    // not included
  std::string after;            // a backup's id
  std::string type;
  size_t limit = 100;

  bool lists(const BackupRecord& backup) const {
    const int64_t created = backup.moment().seconds();
    return (!from || created >= *from) && (!to || created < *to);
  }
};

Result<std::shared_ptr<Request>> read_list_backups(const json::Value& body) {
  auto request = std::make_shared<ListBackupsRequest>();
  if (json::member(body, "TableName")) {
    if (auto done = read_table_name(body, *request); !done) return Failure(std::move(done).error());
  }
  request->from = read_integer(body, "TimeRangeLowerBound");
  request->to = read_integer(body, "TimeRangeUpperBound");
  if (request->from && request->to && *request->from > *request->to)
    return invalid_parameters("Time range lower bound must be less than or equal to upper bound");
  if (const auto after = read_text(body, "ExclusiveStartBackupArn")) {
    request->after = parse_record_arn(*after, "backup").value_or(RecordName{}).id;
    if (request->after.empty()) return validation_error("Invalid Backup ARN");
  }
  request->type = read_text(body, "BackupType").value_or("USER");
  request->limit = static_cast<size_t>(read_integer(body, "Limit").value_or(100));
  return std::shared_ptr<Request>(std::move(request));
}

void write_summary(std::string_view region, const BackupRecord& backup, json::Writer& out) {
  std::string details;
  json::Writer inner(details);
  write_backup_details(region, backup, inner);
  out.begin_object().key("TableName").string(backup.table.name).key("TableId").string(backup.table.uuid);
  out.key("TableArn").string(table_arn(region, backup.table.name));
  out.raw(json::members_of(details)).end_object();
}

Evaluation evaluate_list_backups(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const ListBackupsRequest&>(request);
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("BackupSummaries").begin_array();
  size_t count = 0;
  std::string last;
  bool more = false;
  const DocumentKey listing = backup_listing(asked.type, asked.table_name);
  tables.list_indexed(listing, asked.after, [&](const std::string& id, const std::string& document) {
    const auto backup = decode_backup(id, document);
    if (!backup || !asked.lists(*backup)) return true;
    more = count == asked.limit;
    if (more) return false;
    write_summary(request.region, *backup, out);
    last = backup_arn(request.region, *backup);
    ++count;
    return true;
  });
  out.end_array();
  if (more) out.key("LastEvaluatedBackupArn").string(last);
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kListBackups("ListBackups", kInput, false, read_list_backups, evaluate_list_backups);

}  // namespace stator::api
