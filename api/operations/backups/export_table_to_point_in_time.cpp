// ExportTableToPointInTime. What is refused, in the service's order: the shape, a table without recovery, a token that another
// request had, the time. Trouble with the bucket shows later, as a failed export. Pure.
#include <algorithm>
#include <optional>

#include "api/operations/backups/continuous_backups.h"
#include "api/operations/backups/export_filter.h"
#include "api/operations/backups/export_operations.h"
#include "api/operations/backups/job_size.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/bucket_location.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/export_record.h"
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/requester.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/shared/table_state.h"
#include "api/shapes/record_shapes.h"
#include "model/checksum.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Shape kExportTime = long_of("ExportTime");
constexpr std::string_view kExportFormatValues[] = {"DYNAMODB_JSON", "ION"};
constexpr Shape kExportFormat = enum_of("ExportFormat", kExportFormatValues);
constexpr std::string_view kExportTypeValues[] = {"FULL_EXPORT", "INCREMENTAL_EXPORT"};
constexpr Shape kExportType = enum_of("ExportType", kExportTypeValues);
constexpr Shape kExportFromTime = long_of("ExportFromTime");
constexpr Shape kExportToTime = long_of("ExportToTime");
constexpr std::string_view kExportViewTypeValues[] = {"NEW_IMAGE", "NEW_AND_OLD_IMAGES"};
constexpr Shape kExportViewType = enum_of("ExportViewType", kExportViewTypeValues);
constexpr Member kWindowMembers[] = {
    {"ExportFromTime", &kExportFromTime},
    {"ExportToTime", &kExportToTime},
    {"ExportViewType", &kExportViewType},
};
constexpr Shape kIncrementalExportSpecification = structure_of("IncrementalExportSpecification", kWindowMembers);
constexpr Member kFilterMembers[] = {
    {"FilterExpression", &kConditionExpression},
    {"ProjectionExpression", &kProjectionExpression},
    {"KeyConditionExpression", &kKeyExpression},
    {"ExpressionAttributeNames", &kExpressionAttributeNameMap},
    {"ExpressionAttributeValues", &kExpressionAttributeValueMap},
};
constexpr Shape kFilterSpecification = structure_of("FilterSpecification", kFilterMembers);
constexpr Member kExportTableToPointInTimeMembers[] = {
    {"TableArn", &kTableArn, kRequired},
    {"ExportTime", &kExportTime},
    {"ClientToken", &kClientToken},
    {"S3Bucket", &kS3Bucket, kRequired},
    {"S3BucketOwner", &kS3BucketOwner},
    {"S3Prefix", &kS3Prefix},
    {"S3SseAlgorithm", &kS3SseAlgorithm},
    {"S3SseKmsKeyId", &kS3SseKmsKeyId},
    {"ExportFormat", &kExportFormat},
    {"ExportType", &kExportType},
    {"IncrementalExportSpecification", &kIncrementalExportSpecification},
    {"FilterSpecification", &kFilterSpecification},
};
constexpr Shape kExportTableToPointInTimeInput = structure_of("ExportTableToPointInTimeInput", kExportTableToPointInTimeMembers);

constexpr uint64_t kWindowMin = 15 * 60 * kMicrosOfSecond, kWindowMax = 24 * 3600 * kMicrosOfSecond;
constexpr size_t kExportsMax = 300;  // under way, as on the service

// What no Stamp holds becomes the far future, which is refused.
model::Stamp stamp_of(int64_t seconds) {
  constexpr int64_t kSecondsMax = 1'000'000'000'000;
  return model::Stamp{static_cast<uint64_t>(std::clamp<int64_t>(seconds, 0, kSecondsMax)) * kMicrosOfSecond};
}

Result<void> read_destination(const json::Value& body, ExportRecord& record) {
  auto location = read_bucket(body, "S3Prefix", "");
  if (!location) return Failure(location.error());
  static_cast<BucketLocation&>(record) = std::move(*location);
  auto token = read_client_token(body);
  if (!token) return Failure(token.error());
  record.token = std::move(*token);
  record.encryption = read_text(body, "S3SseAlgorithm").value_or("");
  return check_bucket_encryption(body);
}

Result<void> read_window(const json::Value& body, ExportTableRequest& request) {
  const auto window = json::member(body, "IncrementalExportSpecification");
  const auto from = window ? read_integer(*window, "ExportFromTime") : std::nullopt;
  if (!request.incremental) {
    if (window) return validation_error("Invalid Request: IncrementalExportSpecification needs ExportType INCREMENTAL_EXPORT");
    return {};
  }
  if (!from) return validation_error("Invalid Request: ExportFromTime must be provided in IncrementalExportSpecification");
  if (json::member(body, "ExportTime"))
    return validation_error(
        "Invalid Request: ExportTime is of a full export: use ExportToTime in IncrementalExportSpecification");
  request.record.from = stamp_of(*from);
  if (const auto to = read_integer(*window, "ExportToTime")) request.record.time = stamp_of(*to);
  request.record.old_images = read_text(*window, "ExportViewType") != "NEW_IMAGE";
  return {};
}

Result<std::shared_ptr<Request>> read_export_table(const json::Value& body) {
  if (auto fits = check_job_size(minimum_json_bytes(body), model::kDocumentBytesMax); !fits) return Failure(fits.error());
  auto request = std::make_shared<ExportTableRequest>();
  const std::string_view arn = *read_text(body, "TableArn");
  const auto table = arn.starts_with("arn:") ? table_name_of(arn) : std::nullopt;
  if (!table) return invalid_parameters("tableArn is not a valid ARN");
  request->table_name = *table;
  request->table_given = arn;
  ExportRecord& record = request->record;
  const auto type = read_text(body, "ExportType");
  record.names_type = type.has_value();
  record.ion = read_text(body, "ExportFormat") == "ION";
  request->incremental = type == "INCREMENTAL_EXPORT";
  if (const auto time = read_integer(body, "ExportTime")) record.time = stamp_of(*time);
  if (auto window = read_window(body, *request); !window) return Failure(window.error());
  if (auto destination = read_destination(body, record); !destination) return Failure(destination.error());
  if (const auto filter = json::member(body, "FilterSpecification")) {
    record.filter = simdjson::minify(*filter);
    if (auto parsed = ExportFilter::parse(*table, record.filter); !parsed) return Failure(std::move(parsed).error());
  }
  record.request = model::checksum_of({encode_export(record), arn});
  record.requester = read_requester(body);  // a retry may come with another key
  return std::shared_ptr<Request>(std::move(request));
}

std::string whole_seconds(model::Stamp stamp) { return time_text(stamp).substr(0, 19) + "Z"; }

// `earliest`: that can be restored.
Result<void> check_window(ExportRecord& record, const model::Table& table, model::Stamp earliest, model::Stamp now) {
  if (record.time == model::Stamp{}) record.time = now;
  if (record.from.micros / kMicrosOfSecond < table.created.micros / kMicrosOfSecond)
    return invalid_export_time("Incremental export period from time cannot be less than the table creation time : " +
                               whole_seconds(table.created));
  if (record.time > now)
    return invalid_export_time("Incremental export period to time cannot be greater than the current time : " +
                               whole_seconds(now));
  if (record.time.micros < record.from.micros + kWindowMin)
    return invalid_export_time("Difference between export period from time and export period to time is less than 15 minutes");
  if (record.time.micros > record.from.micros + kWindowMax)
    return invalid_export_time("Difference between export period from time and export period to time is greater than 24 hours");
  if (record.from <= earliest) return invalid_export_time("Export Time is invalid");
  return {};
}

Result<void> check_time(ExportRecord& record, model::Stamp earliest, model::Stamp now) {
  if (record.time == model::Stamp{}) record.time = now;
  if (record.time > now || record.time < earliest) return invalid_export_time("Export Time is invalid");
  return {};
}

Evaluation evaluate_export_table(const TableView& tables, const Request& request, model::Stamp stamp) {
  const auto& asked = static_cast<const ExportTableRequest&>(request);
  const auto usable = find_usable_table(tables, request, TableUse::kItems, backup_table_not_found(request.table_given));
  if (!usable) return usable.error();
  const model::Table* table = *usable;
  const auto recovery = find_recovery(tables, *table);
  if (!recovery) return recovery_unavailable(table->name).error;
  if (!asked.record.filter.empty()) {
    auto filter = ExportFilter::parse(table->name, asked.record.filter);
    if (!filter) return std::move(filter).error();
    if (auto resolved = filter->resolve(*table); !resolved) return std::move(resolved).error();
  }
  auto known = look_at_transfers<ExportRecord>(tables, model::DocumentKind::kExport, decode_export, asked.record.token, stamp);
  if (known.repeated) {
    if (known.repeated->request != asked.record.request)
      return export_conflict("Export conflict: Duplicate request detected with conflicting parameters").error;
    return Answer(StaticAnswer{describe_export(*known.repeated)});
  }
  ExportRecord record = asked.record;
  const model::Stamp earliest = earliest_restorable(*recovery, stamp);
  const auto checked = asked.incremental ? check_window(record, *table, earliest, stamp) : check_time(record, earliest, stamp);
  if (!checked) return checked.error();
  if (auto gap = gap_at(*recovery, record.time)) return invalid_export_time(std::move(*gap)).error;
  if (record.incremental() && record.from <= recovery->timeline_at(record.time).earliest)
    return invalid_export_time("The archive has a gap in the export period: choose a period before or after it").error;
  if (auto room = check_transfer_room(known, kExportsMax, "exports"); !room) return std::move(room).error();
  record.id = backup_id(*table, stamp);  // exports have ids of the same form
  record.region = request.region;
  record.table = table->name;
  record.uuid = table->uuid;
  record.started = stamp;
  record.outcome.bytes = tables.counts(*table).bytes;
  Effects effects;
  effects.answer = StaticAnswer{describe_export(record)};
  effects.documents = std::move(known.old);
  effects.documents.push_back(put_export(record));
  return effects;
}

}  // namespace

constinit const RecordOperation kExportTableToPointInTime("ExportTableToPointInTime", kExportTableToPointInTimeInput, true,
                                                          read_export_table, evaluate_export_table);

}  // namespace stator::api
