// DescribeImport: also of a table that is gone. Pure.
#include "api/operations/backups/missing_record.h"
#include "api/operations/shared/absent_feature.h"
#include "api/operations/backups/import_operations.h"
#include "api/operations/shared/archive_record.h"
#include "api/operations/shared/import_record.h"
#include "api/operations/shared/record_request.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"ImportArn", &kImportArn, kRequired},
};
constexpr Shape kInput = structure_of("DescribeImportInput", kMembers);

Result<std::shared_ptr<Request>> read_describe_import(const json::Value& body) {
  return read_record_request(body, "ImportArn", "import");
}

Evaluation evaluate_describe_import(const TableView& tables, const Request& request, model::Stamp) {
  const RecordName& asked = static_cast<const RecordRequest&>(request).record;
  const auto record = find_import(tables, asked.id);
  if (!record || record->table != asked.table)
    return missing_record(tables, {model::DocumentKind::kImport, asked.id}, decode_import, import_not_found(asked.arn).error);
  const model::Table* table = tables.find(record->table);
  if (record->status == TransferStatus::kInProgress && table != nullptr)
    return Answer(StaticAnswer{with_wait_reason(tables, "import/" + table->uuid, describe_import(*record))});
  return Answer(StaticAnswer{describe_import(*record)});
}

}  // namespace

constinit const RecordOperation kDescribeImport("DescribeImport", kInput, false, read_describe_import, evaluate_describe_import);

}  // namespace stator::api
