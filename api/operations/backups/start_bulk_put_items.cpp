// StartBulkPutItems. It refuses, in this order: the shape, a token that another request had, the table's state, too many
// operations. Trouble with the buckets shows later, as a failed operation. Pure.
#include <algorithm>

#include "api/operations/backups/bulk_operations.h"
#include "api/operations/backups/job_size.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/requester.h"
#include "api/operations/shared/table_state.h"
#include "api/shapes/record_shapes.h"
#include "model/checksum.h"

namespace stator::api {
namespace {

constexpr std::string_view kBulkFormatValues[] = {"DYNAMODB_JSON", "ION"};
constexpr Shape kBulkFormat = enum_of("BulkOperationInputFormat", kBulkFormatValues);
constexpr Member kBulkSourceMembers[] = {
    {"S3BucketOwner", &shapes::kS3BucketOwner},
    {"S3Bucket", &shapes::kS3Bucket, kRequired},
    {"S3KeyPrefix", &shapes::kS3Prefix},
    {"InputFormat", &kBulkFormat, kRequired},
    {"InputCompressionType", &shapes::kInputCompressionType},
};
constexpr Shape kBulkSource = structure_of("InputS3Configuration", kBulkSourceMembers);
constexpr std::string_view kBulkOutputTypeValues[] = {"ERROR", "CONDITION_CHECK_FAILURE"};
constexpr Shape kBulkOutputType = enum_of("OutputTypeEnum", kBulkOutputTypeValues);
constexpr Shape kBulkOutputTypes = list_of("OutputTypeList", kBulkOutputType);
constexpr Member kBulkOutputMembers[] = {
    {"S3BucketOwner", &shapes::kS3BucketOwner}, {"S3Bucket", &shapes::kS3Bucket},
    {"S3KeyPrefix", &shapes::kS3Prefix},        {"S3SseAlgorithm", &shapes::kS3SseAlgorithm},
    {"S3SseKmsKeyId", &shapes::kS3SseKmsKeyId}, {"OutputType", &kBulkOutputTypes, kRequired},
};
constexpr Shape kBulkOutput = structure_of("OutputS3Configuration", kBulkOutputMembers);
constexpr Shape kBulkUnits = long_of("BulkOperationMaxWriteRequestUnits", {1024});
constexpr std::string_view kBulkTierValues[] = {"STANDARD", "ACCELERATED"};
constexpr Shape kBulkTier = enum_of("BulkOperationPerformanceTier", kBulkTierValues);
constexpr Member kStartBulkPutMembers[] = {
    {"ClientToken", &shapes::kClientToken},
    {"InputS3Configuration", &kBulkSource, kRequired},
    {"OutputS3Configuration", &kBulkOutput, kRequired},
    {"TableName", &shapes::kTableArn, kRequired},
    {"MaxWriteRequestUnits", &kBulkUnits},
    {"PerformanceTier", &kBulkTier},
};
constexpr Shape kStartBulkPutInput = structure_of("StartBulkPutItemsInput", kStartBulkPutMembers);

constexpr size_t kBulkPutsMax = 50;                // under way
constexpr size_t kBulkOutputPrefixBytesMax = 880;  // the keys of reports then fit S3's 1,024 bytes
// The rest of a document is for the progress, without which the operation could neither go on nor end.
constexpr size_t kNewBulkRecordBytesMax = model::kDocumentBytesMax / 2;

Result<void> read_bulk_output(const json::Value& output, BulkRecord& record) {
  for (const json::Value type : json::array_of(*json::member(output, "OutputType"))) {
    record.reports_errors |= json::text_of(type) == "ERROR";
    record.reports_conditions |= json::text_of(type) == "CONDITION_CHECK_FAILURE";
  }
  if (json::member(output, "S3Bucket")) {
    if (!record.reports_errors && !record.reports_conditions) return invalid_parameters("OutputType cannot be empty");
    auto location = read_bucket(output, "S3KeyPrefix", "outputS3Configuration.");
    if (!location) return Failure(location.error());
    record.output = std::move(*location);
    if (record.output.prefix.size() > kBulkOutputPrefixBytesMax)
      return invalid_parameters(
          "The S3KeyPrefix of OutputS3Configuration leaves no room for the names of reports: use at most 880 bytes");
  } else if (record.reports_errors || record.reports_conditions) {
    return invalid_parameters("OutputS3Configuration needs an S3Bucket unless OutputType is empty");
  }
  record.output_encryption = read_text(output, "S3SseAlgorithm").value_or("");
  return check_bucket_encryption(output);
}

Result<std::shared_ptr<Request>> read_start_bulk_put(const json::Value& body) {
  if (auto fits = check_job_size(minimum_json_bytes(body), kNewBulkRecordBytesMax); !fits) return Failure(fits.error());
  auto request = std::make_shared<StartBulkPutRequest>();
  if (auto done = read_table_name(body, *request); !done) return Failure(done.error());
  BulkRecord& record = request->record;
  record.table = request->table_name;
  auto token = read_client_token(body);
  if (!token) return Failure(token.error());
  record.token = std::move(*token);
  const json::Value input = *json::member(body, "InputS3Configuration");
  auto location = read_bucket(input, "S3KeyPrefix", "inputS3Configuration.");
  if (!location) return Failure(location.error());
  record.input = std::move(*location);
  record.format = *read_text(input, "InputFormat");
  record.compression = read_text(input, "InputCompressionType").value_or("NONE");
  if (auto done = read_bulk_output(*json::member(body, "OutputS3Configuration"), record); !done) return Failure(done.error());
  record.units_per_second = static_cast<uint64_t>(read_integer(body, "MaxWriteRequestUnits").value_or(0));
  record.accelerated = read_text(body, "PerformanceTier") == "ACCELERATED";
  record.request = model::checksum_of({encode_bulk_record(record)});
  record.requester = read_requester(body);  // a retry may come with another key
  if (auto fits = check_job_size(encode_bulk_record(record).size(), kNewBulkRecordBytesMax); !fits) return Failure(fits.error());
  return std::shared_ptr<Request>(std::move(request));
}

Result<void> check_bulk_target(const TableView& tables, const model::Table& table) {
  if (table.global()) return validation_error("Bulk put does not support global tables: use BatchWriteItem for " + table.name);
  if (std::ranges::any_of(table.global_indexes, &model::GlobalIndex::backfilling))
    return resource_in_use("An index of table " + table.name + " is being created: try again once it is ACTIVE");
  return check_no_bulk_put(tables, table);
}

Evaluation evaluate_start_bulk_put(const TableView& tables, const Request& request, model::Stamp stamp) {
  BulkRecord record = static_cast<const StartBulkPutRequest&>(request).record;
  auto known = look_at_transfers<BulkRecord>(tables, model::DocumentKind::kBulkPut, decode_bulk_record, record.token, stamp);
  if (known.repeated) {
    if (known.repeated->request != record.request) return idempotent_parameter_mismatch().error;
    return Answer(StaticAnswer{describe_bulk_record(*known.repeated)});
  }
  const auto found = find_usable_table(tables, request, TableUse::kItems, table_not_found(request.table_name));
  if (!found) return found.error();
  const model::Table& table = **found;
  if (auto usable = check_bulk_target(tables, table); !usable) return std::move(usable).error();
  if (auto room = check_transfer_room(known, kBulkPutsMax, "bulk operations"); !room) return std::move(room).error();
  record.id = backup_id(table, stamp);  // the ids have the same form
  record.region = request.region;
  record.uuid = table.uuid;
  record.table_id = table.id;
  record.started = stamp;
  Effects effects;
  effects.answer = StaticAnswer{describe_bulk_record(record)};
  effects.documents = std::move(known.old);
  effects.documents.push_back(put_bulk_record(record));
  return effects;
}

}  // namespace

constinit const RecordOperation kStartBulkPutItems("StartBulkPutItems", kStartBulkPutInput, true, read_start_bulk_put,
                                                   evaluate_start_bulk_put);

}  // namespace stator::api
