// The demands of bulk puts.
#include "api/access/bulk_demands.h"

#include "api/operations/backups/bulk_operations.h"
#include "api/operations/items/scan.h"

namespace stator::access {
namespace {

// With the condition keys of a Scan for all attributes. Without them, a right that is limited to some attributes would allow it.
Demand scanning_whole_items(std::string_view table) {
  static const api::ScanRequest scan = [] {
    api::ScanRequest request;
    request.operation = &api::kScan;
    return request;
  }();
  return {.action = "dynamodb:Scan",
          .table = std::string(table),
          .keys = kAttributes | kSelect | kReturnValues | kReturnConsumedCapacity,
          .of = &scan};
}

void on_bulk_operation(const Rule& rule, const api::Request& request, const api::TableView& /*tables*/, Demands& out) {
  const std::string& id = static_cast<const api::BulkOperationRequest&>(request).id;
  out.push_back({.action = rule.actions, .arn = api::bulk_operation_arn(request.region, id)});
}

// The names of the objects are not known yet. The job asks again for each of them.
void on_new_bulk_put(const Rule& rule, const api::Request& request, const api::TableView& /*tables*/, Demands& out) {
  const api::BulkRecord& record = static_cast<const api::StartBulkPutRequest&>(request).record;
  out.push_back({.action = rule.actions, .arn = api::bulk_operation_arn(request.region, "*")});
  for (Demand& demand : putting_in_bulk(request.table_name, record.reports_conditions)) out.push_back(std::move(demand));
  out.push_back(reading_object(record.input.bucket, record.input.prefix));
  if (!record.output.bucket.empty()) out.push_back(writing_object(record.output.bucket, record.output_folder()));
}

}  // namespace

constinit const Resources kOnBulkOperation{"bulk-operation", on_bulk_operation};
constinit const Resources kOnNewBulkPut{"bulk-operation", on_new_bulk_put, true};

Demands putting_in_bulk(std::string_view table, bool reads_items) {
  Demands demands;
  demands.push_back({"dynamodb:BulkPutItems", std::string(table)});
  // Any item can be shown, whole. A right to GetItem may be limited to some keys, which no request names here.
  if (reads_items) demands.push_back(scanning_whole_items(table));
  return demands;
}

Demand reading_object(std::string_view bucket, std::string_view key) {
  return {.action = "s3:GetObject", .arn = api::s3_object_arn(bucket, key)};
}

Demand writing_object(std::string_view bucket, std::string_view key) {
  return {.action = "s3:PutObject", .arn = api::s3_object_arn(bucket, key)};
}

}  // namespace stator::access
