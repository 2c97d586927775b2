// Records of imports: as JSON in group 0's documents, and as the API describes them. Pure.
#include "api/operations/shared/import_record.h"

#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/requester.h"
#include "api/record_codec.h"

namespace stator::api {
namespace {

void write_import_source(const ImportRecord& record, json::Writer& out) {
  out.key("S3BucketSource").begin_object();
  write_text("S3BucketOwner", record.owner, out);
  out.key("S3Bucket").string(record.bucket);
  write_text("S3KeyPrefix", record.prefix, out);
  out.end_object();
}

void import_outcome_fields(json::Fields& field, ImportOutcome& outcome) {
  field("Bytes", outcome.bytes);
  field("Read", outcome.read);
  field("Imported", outcome.imported);
  field("Errors", outcome.errors);
  field("FailureCode", outcome.failure_code, json::kOmitEmpty);
  field("FailureMessage", outcome.failure_message, json::kOmitEmpty);
}

void import_fields(json::Fields& field, ImportRecord& record) {
  field.named("Status", record.status, kTransferStatusNames, TransferStatus::kFailed, json::kStrict);
  field("Region", record.region);
  field("Table", record.table);
  field("TableId", record.uuid, json::kOmitEmpty);
  field("Started", record.started, json::kOmitEmpty);
  field("Ended", record.ended, json::kOmitEmpty);
  field("Bucket", record.bucket);
  field("Prefix", record.prefix, json::kOmitEmpty);
  field("Owner", record.owner, json::kOmitEmpty);
  field(kRequesterMember, record.requester, json::kOmitEmpty);
  field("Format", record.format);
  field("Compression", record.compression);
  field("Options", record.options, json::kOmitEmpty);
  field("Parameters", record.parameters);
  field("Token", record.token, json::kOmitEmpty);
  field.digits("Request", record.request);
  field.object("Outcome", record.outcome, import_outcome_fields);
}

}  // namespace

std::string encode_import_outcome(const ImportOutcome& outcome) { return json::encode(outcome, import_outcome_fields); }

ImportOutcome decode_import_outcome(const json::Value& body) {
  return json::read_fields(body, import_outcome_fields).value_or(ImportOutcome{});
}

std::string ImportRecord::table_arn() const { return api::table_arn(region, table); }
std::string ImportRecord::arn() const { return table_arn() + "/import/" + id; }

std::string encode_import(const ImportRecord& record) { return json::encode(record, import_fields); }

std::optional<ImportRecord> decode_import(std::string_view id, std::string_view document) {
  auto record = json::decode(document, import_fields);
  if (record) record->id = id;
  return record;
}

model::DocumentChange put_import(const ImportRecord& record) {
  return {{model::DocumentKind::kImport, record.id}, encode_import(record)};
}

std::optional<ImportRecord> find_import(const TableView& tables, std::string_view id) {
  const std::string* document = tables.document({model::DocumentKind::kImport, std::string(id)});
  return document ? decode_import(id, *document) : std::nullopt;
}

std::string describe_import(const ImportRecord& record) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("ImportTableDescription").begin_object();
  out.key("ImportArn").string(record.arn()).key("ImportStatus").string(transfer_status_name(record.status));
  out.key("TableArn").string(record.table_arn());
  write_text("TableId", record.uuid, out);
  write_text("ClientToken", record.token, out);
  write_import_source(record, out);
  out.key("ErrorCount").integer(record.outcome.errors).key("InputFormat").string(record.format);
  if (!record.options.empty()) out.key("InputFormatOptions").raw(record.options);
  out.key("InputCompressionType").string(record.compression).key("TableCreationParameters").raw(record.parameters);
  out.key("StartTime").number(seconds_of(record.started));
  if (record.status != ImportRecord::Status::kInProgress) out.key("EndTime").number(seconds_of(record.ended));
  out.key("ProcessedSizeBytes").integer(record.outcome.bytes);
  out.key("ProcessedItemCount").integer(record.outcome.read);
  out.key("ImportedItemCount").integer(record.outcome.imported);
  write_text("FailureCode", record.outcome.failure_code, out);
  write_text("FailureMessage", record.outcome.failure_message, out);
  out.end_object().end_object();
  return text;
}

void write_import_summary(const ImportRecord& record, json::Writer& out) {
  out.begin_object().key("ImportArn").string(record.arn()).key("ImportStatus").string(transfer_status_name(record.status));
  out.key("TableArn").string(record.table_arn());
  write_import_source(record, out);
  out.key("InputFormat").string(record.format).key("StartTime").number(seconds_of(record.started));
  if (record.status != ImportRecord::Status::kInProgress) out.key("EndTime").number(seconds_of(record.ended));
  out.end_object();
}

}  // namespace stator::api
