// Records of exports: as JSON in group 0's documents, and as the API describes them. Pure.
#include "api/operations/shared/export_record.h"

#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/requester.h"
#include "api/record_codec.h"

namespace stator::api {
namespace {

void export_outcome_fields(json::Fields& field, ExportOutcome& outcome) {
  field("Items", outcome.items);
  field("Bytes", outcome.bytes);
  field("Manifest", outcome.manifest, json::kOmitEmpty);
  field("FailureCode", outcome.failure_code, json::kOmitEmpty);
  field("FailureMessage", outcome.failure_message, json::kOmitEmpty);
}

void export_fields(json::Fields& field, ExportRecord& record) {
  field.named("Status", record.status, kTransferStatusNames, TransferStatus::kFailed, json::kStrict);
  field("Region", record.region);
  field("Table", record.table);
  field("TableId", record.uuid);
  field("Started", record.started, json::kOmitEmpty);
  field("Ended", record.ended, json::kOmitEmpty);
  field("Time", record.time, json::kOmitEmpty);
  field("From", record.from, json::kOmitEmpty);
  field("OldImages", record.old_images, json::kKeepDefault);
  field("Ion", record.ion);
  field("NamesType", record.names_type);
  field("Bucket", record.bucket);
  field("Prefix", record.prefix, json::kOmitEmpty);
  field("Owner", record.owner, json::kOmitEmpty);
  field(kRequesterMember, record.requester, json::kOmitEmpty);
  field("Filter", record.filter, json::kOmitEmpty);
  field("Encryption", record.encryption, json::kOmitEmpty);
  field("Token", record.token, json::kOmitEmpty);
  field.digits("Request", record.request);
  field("Attempt", record.attempt);
  field.object("Outcome", record.outcome, export_outcome_fields);
}

}  // namespace

std::string encode_outcome(const ExportOutcome& outcome) { return json::encode(outcome, export_outcome_fields); }

ExportOutcome decode_outcome(const json::Value& body) {
  return json::read_fields(body, export_outcome_fields).value_or(ExportOutcome{});
}

std::string ExportRecord::table_arn() const { return api::table_arn(region, table); }
std::string ExportRecord::arn() const { return table_arn() + "/export/" + id; }

std::string ExportRecord::folder() const {
  const size_t end = prefix.find_last_not_of('/');
  return (end == std::string::npos ? "" : prefix.substr(0, end + 1) + "/") + "AWSDynamoDB/";
}

std::string encode_export(const ExportRecord& record) { return json::encode(record, export_fields); }

std::optional<ExportRecord> decode_export(std::string_view id, std::string_view document) {
  auto record = json::decode(document, export_fields);
  if (record) record->id = id;
  return record;
}

model::DocumentChange put_export(const ExportRecord& record) {
  return {{model::DocumentKind::kExport, record.id}, encode_export(record)};
}

std::optional<ExportRecord> find_export(const TableView& tables, std::string_view id) {
  const std::string* document = tables.document({model::DocumentKind::kExport, std::string(id)});
  return document ? decode_export(id, *document) : std::nullopt;
}

std::string describe_export(const ExportRecord& record) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("ExportDescription").begin_object();
  out.key("ExportArn").string(record.arn()).key("ExportStatus").string(transfer_status_name(record.status));
  out.key("StartTime").number(seconds_of(record.started));
  if (record.status != ExportRecord::Status::kInProgress) out.key("EndTime").number(seconds_of(record.ended));
  write_text("ExportManifest", record.outcome.manifest, out);
  out.key("TableArn").string(record.table_arn()).key("TableId").string(record.uuid);
  if (!record.incremental()) out.key("ExportTime").number(seconds_of(record.time));
  write_text("ClientToken", record.token, out);
  out.key("S3Bucket").string(record.bucket);
  write_text("S3BucketOwner", record.owner, out);
  write_text("S3Prefix", record.prefix, out);
  out.key("S3SseAlgorithm").string("AES256");
  write_text("FailureCode", record.outcome.failure_code, out);
  write_text("FailureMessage", record.outcome.failure_message, out);
  out.key("ExportFormat").string(record.format_name());
  if (record.status == ExportRecord::Status::kCompleted) {
    out.key("BilledSizeBytes").integer(record.outcome.bytes);
    out.key("ItemCount").integer(record.outcome.items);
  }
  if (record.names_type) out.key("ExportType").string(record.type_name());
  if (record.incremental()) {
    out.key("IncrementalExportSpecification").begin_object().key("ExportFromTime").number(seconds_of(record.from));
    out.key("ExportToTime").number(seconds_of(record.time)).key("ExportViewType").string(record.view_name()).end_object();
  }
  if (!record.filter.empty()) out.key("FilterSpecification").raw(record.filter);
  out.key("DestinationType").string("S3").end_object().end_object();
  return text;
}

}  // namespace stator::api
