// Records of bulk puts: as JSON in group 0's documents, and as the API describes them. Pure.
#include "api/operations/shared/bulk_record.h"

#include <algorithm>

#include "api/operations/shared/records.h"
#include "api/operations/shared/requester.h"
#include "api/record_codec.h"

namespace stator::api {
namespace {

void bulk_location_fields(json::Fields& field, BucketLocation& location) {
  field("S3BucketOwner", location.owner, json::kOmitEmpty);
  field("S3Bucket", location.bucket, json::kOmitEmpty);
  field("S3KeyPrefix", location.prefix, json::kOmitEmpty);
}

void bulk_record_fields(json::Fields& field, BulkRecord& record) {
  field.named("Status", record.status, kTransferStatusNames, TransferStatus::kFailed, json::kStrict);
  field("Cancelling", record.cancelling, json::kOmitEmpty);
  field("Region", record.region);
  field("Table", record.table);
  field("TableId", record.uuid);
  field("Id", record.table_id);
  field("Started", record.started);
  field("Ended", record.ended, json::kOmitEmpty);
  field.object("Input", record.input, bulk_location_fields);
  field("Format", record.format);
  field("Compression", record.compression);
  field.object("Output", record.output, bulk_location_fields);
  field("Encryption", record.output_encryption, json::kOmitEmpty);
  field("Errors", record.reports_errors);
  field("Conditions", record.reports_conditions);
  field("Units", record.units_per_second, json::kOmitEmpty);
  field("Accelerated", record.accelerated, json::kOmitEmpty);
  field(kRequesterMember, record.requester, json::kOmitEmpty);
  field("Token", record.token, json::kOmitEmpty);
  field.digits("Request", record.request);
  field.object("Progress", record.progress, bulk_progress_fields);
}

void bulk_object_fields(json::Fields& field, BulkObject& object) {
  field("Key", object.key, json::kStrict);
  field("Md5", object.md5);
  field("Bytes", object.bytes);
  field("Lines", object.lines, json::kOmitEmpty);
  field("AsValues", object.as_values, json::kOmitEmpty);
  field("CutShort", object.cut_short, json::kOmitEmpty);
}

void bulk_page_fields(json::Fields& field, BulkPage& page) { field.objects("Objects", page.objects, bulk_object_fields); }

BucketLocation with_default_owner(BucketLocation location) {
  if (location.owner.empty() && !location.bucket.empty()) location.owner = access::kAccount;
  return location;
}

void write_bulk_configurations(const BulkRecord& record, json::Writer& out) {
  json::write_fields(with_default_owner(record.input), bulk_location_fields, out.key("InputS3Configuration").begin_object());
  out.key("InputFormat").string(record.format).key("InputCompressionType").string(record.compression).end_object();
  json::write_fields(with_default_owner(record.output), bulk_location_fields, out.key("OutputS3Configuration").begin_object());
  write_text("S3SseAlgorithm", record.output_encryption, out);
  out.key("OutputType").begin_array();
  if (record.reports_errors) out.string("ERROR");
  if (record.reports_conditions) out.string("CONDITION_CHECK_FAILURE");
  out.end_array().end_object();
}

void write_bulk_usage(const BulkRecord& record, json::Writer& out) {
  const auto write_indexes = [&](std::string_view name, const std::map<std::string, uint64_t>& indexes, std::string_view member) {
    if (indexes.empty()) return;
    out.key(name).begin_object();
    for (const auto& [index, bytes] : indexes) out.key(index).begin_object().key(member).integer(bytes).end_object();
    out.end_object();
  };
  const BulkUsage& usage = record.progress.usage;
  out.key("BulkOperationUsage").begin_array().begin_object();
  out.key("TableName").string(record.table).key("BulkPutBytes").integer(usage.total());
  out.key("Table").begin_object().key("BulkPutBytes").integer(usage.table).end_object();
  write_indexes("LocalSecondaryIndexes", usage.local, "BulkPutBytes");
  write_indexes("GlobalSecondaryIndexes", usage.global, "BulkPutBytes");
  write_indexes("VectorIndexes", usage.vector, "BulkPutVectorBytes");
  out.end_object().end_array();
}

}  // namespace

uint64_t BulkUsage::total() const {
  uint64_t sum = table;
  for (const auto& [index, bytes] : local) sum += bytes;
  for (const auto& [index, bytes] : global) sum += bytes;
  return sum;
}

void BulkUsage::add(const BulkUsage& other) {
  table += other.table;
  for (const auto& [index, bytes] : other.local) local[index] += bytes;
  for (const auto& [index, bytes] : other.global) global[index] += bytes;
  for (const auto& [index, bytes] : other.vector) vector[index] += bytes;
}

void bulk_usage_fields(json::Fields& field, BulkUsage& usage) {
  field("Table", usage.table);
  field("Local", usage.local, json::kOmitEmpty);
  field("Global", usage.global, json::kOmitEmpty);
  field("Vector", usage.vector, json::kOmitEmpty);
}

bool DoneLines::contains(uint64_t line) const { return line < end && !std::ranges::binary_search(gaps, line); }

void DoneLines::add(uint64_t line) {
  while (end <= line) gaps.push_back(end++);
  const auto found = std::ranges::equal_range(gaps, line);
  gaps.erase(found.begin(), found.end());
}

void bulk_progress_fields(json::Fields& field, BulkProgress& progress) {
  field("Step", progress.step, json::kStrict);
  field.digits("Runner", progress.runner);
  field.ranged("Phase", progress.phase, BulkPhase::kListing, BulkPhase::kEnded);
  field("TotalBytes", progress.total_bytes, json::kOmitEmpty);
  field("ReadBytes", progress.read_bytes);
  field("Object", progress.object);
  field("End", progress.done.end);
  field("Gaps", progress.done.gaps, json::kOmitEmpty);
  field("Processed", progress.processed);
  field("Failed", progress.failed);
  field.object("Usage", progress.usage, bulk_usage_fields);
  field("FailureCode", progress.failure_code, json::kOmitEmpty);
  field("FailureMessage", progress.failure_message, json::kOmitEmpty);
}

std::string_view BulkRecord::status_name() const {
  if (status == TransferStatus::kInProgress && cancelling) return "CANCELLING";
  if (status == TransferStatus::kCompleted && progress.failed != 0) return "COMPLETED_WITH_ERRORS";
  if (status == TransferStatus::kFailed && progress.failure_code == kBulkCancelledCode) return "CANCELLED";
  return transfer_status_name(status);
}

std::string BulkRecord::output_folder() const {
  const size_t last = output.prefix.find_last_not_of('/');
  const std::string prefix = last == std::string::npos ? "" : output.prefix.substr(0, last + 1) + "/";
  return prefix + "AWSDynamoDB/BulkOperation/" + std::string(access::kAccount) + ":";
}

std::string bulk_operation_arn(std::string_view region, std::string_view id) {
  return std::string("arn:aws:dynamodb:")
      .append(region)
      .append(":")
      .append(access::kAccount)
      .append(":bulk-operation/")
      .append(id);
}

std::string encode_bulk_record(const BulkRecord& record) { return json::encode(record, bulk_record_fields); }

std::optional<BulkRecord> decode_bulk_record(std::string_view id, std::string_view document) {
  auto record = json::decode(document, bulk_record_fields);
  if (record) record->id = id;
  return record;
}

model::DocumentChange put_bulk_record(const BulkRecord& record) {
  return {{model::DocumentKind::kBulkPut, record.id}, encode_bulk_record(record)};
}

std::optional<BulkRecord> find_bulk_record(const TableView& tables, std::string_view id) {
  const std::string* document = tables.document({model::DocumentKind::kBulkPut, std::string(id)});
  return document != nullptr ? decode_bulk_record(id, *document) : std::nullopt;
}

Result<void> check_no_bulk_put(const TableView& tables, const model::Table& table) {
  std::string running;
  const DocumentKey open{model::DocumentKind::kBulkPut, DocumentIndex::kOpen};
  tables.list_indexed(open, "", [&](const std::string& id, const std::string& document) {
    const auto record = decode_bulk_record(id, document);
    if (record && record->status == TransferStatus::kInProgress && record->table_id == table.id)
      running = bulk_operation_arn(record->region, id);
    return running.empty();
  });
  if (running.empty()) return {};
  return resource_in_use("Table " + table.name + " has a bulk operation in progress: wait for it, or cancel " + running);
}

void write_bulk_summary(const BulkRecord& record, json::Writer& out) {
  out.key("BulkOperationArn").string(bulk_operation_arn(record.region, record.id));
  out.key("BulkOperationStatus").string(record.status_name()).key("StartTime").number(seconds_of(record.started));
  if (record.status != TransferStatus::kInProgress) out.key("EndTime").number(seconds_of(record.ended));
}

std::string describe_bulk_record(const BulkRecord& record) {
  const BulkProgress& progress = record.progress;
  std::string text;
  json::Writer out(text);
  write_bulk_summary(record, out.begin_object().key("BulkOperationDescription").begin_object());
  out.key("TableDetails").begin_array().begin_object();
  out.key("TableName").string(record.table).key("TableId").string(record.uuid).end_object().end_array();
  write_text("ClientToken", record.token, out);
  write_bulk_configurations(record, out);
  out.key("ProcessedItemCount").integer(progress.processed).key("FailedItemCount").integer(progress.failed);
  out.key("ProcessedInputBytes").integer(progress.read_bytes);
  if (progress.total_bytes) out.key("TotalInputBytes").integer(*progress.total_bytes);
  write_bulk_usage(record, out);
  if (record.status == TransferStatus::kFailed)
    out.key("FailureCode").string(progress.failure_code).key("FailureMessage").string(progress.failure_message);
  if (record.units_per_second != 0) out.key("MaxWriteRequestUnits").integer(record.units_per_second);
  out.key("PerformanceTier").string(record.accelerated ? "ACCELERATED" : "STANDARD").end_object().end_object();
  return text;
}

model::DocumentId bulk_page_id(std::string_view id, uint64_t number) {
  return {model::DocumentKind::kBulkInput, std::string(id) + "/" + std::to_string(number)};
}

std::string encode_bulk_page(const BulkPage& page) { return json::encode(page, bulk_page_fields); }

std::optional<BulkPage> decode_bulk_page(std::string_view document) { return json::decode(document, bulk_page_fields); }

}  // namespace stator::api
