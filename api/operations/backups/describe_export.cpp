// DescribeExport: also of a table that is gone. Pure.
#include "api/operations/backups/missing_record.h"
#include "api/operations/shared/absent_feature.h"
#include "api/operations/backups/export_operations.h"
#include "api/operations/shared/archive_record.h"
#include "api/operations/shared/export_record.h"
#include "api/operations/shared/record_request.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"ExportArn", &kExportArn, kRequired},
};
constexpr Shape kInput = structure_of("DescribeExportInput", kMembers);

Result<std::shared_ptr<Request>> read_describe_export(const json::Value& body) {
  return read_record_request(body, "ExportArn", "export");
}

Evaluation evaluate_describe_export(const TableView& tables, const Request& request, model::Stamp) {
  const RecordName& asked = static_cast<const RecordRequest&>(request).record;
  const auto record = find_export(tables, asked.id);
  if (!record || record->table != asked.table)
    return missing_record(tables, {model::DocumentKind::kExport, asked.id}, decode_export, export_not_found(asked.arn).error);
  if (record->status == TransferStatus::kInProgress)
    return Answer(StaticAnswer{with_wait_reason(tables, "export/" + record->id, describe_export(*record))});
  return Answer(StaticAnswer{describe_export(*record)});
}

}  // namespace

constinit const RecordOperation kDescribeExport("DescribeExport", kInput, false, read_describe_export, evaluate_describe_export);

}  // namespace stator::api
