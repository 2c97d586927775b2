// How requests name a bulk operation. Pure.
#include "api/operations/backups/bulk_operations.h"

#include "api/arn.h"
#include "api/arn_watch.h"
#include "api/operations/backups/missing_record.h"
#include "api/operations/shared/common.h"

namespace stator::api {

Result<std::shared_ptr<Request>> read_bulk_operation(const json::Value& body) {
  constexpr std::string_view kResourcePrefix = "bulk-operation/";
  const std::string_view text = *read_text(body, "BulkOperationArn");
  const auto arn = parse_arn(text);
  if (!arn || arn->service != "dynamodb" || !arn->resource.starts_with(kResourcePrefix))
    return validation_error("Invalid BulkOperation ARN");
  ArnWatch::note(arn->region, text);
  auto request = std::make_shared<BulkOperationRequest>();
  request->id = arn->resource.substr(kResourcePrefix.size());
  return std::shared_ptr<Request>(std::move(request));
}

Result<BulkRecord> requested_bulk_record(const TableView& tables, const Request& request) {
  const std::string& id = static_cast<const BulkOperationRequest&>(request).id;
  if (auto record = find_bulk_record(tables, id)) return std::move(*record);
  return Failure(missing_record(tables, {model::DocumentKind::kBulkPut, id}, decode_bulk_record,
                                resource_not_found("Bulk operation: " + id + " not found").error));
}

}  // namespace stator::api
