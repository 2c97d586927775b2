// ImportTable. What is refused, in this order: the shape, a token that another request had, what CreateTable refuses. Trouble
// with the files shows later, as a failed import. Pure.
#include <algorithm>
#include <optional>

#include "api/constraint_report.h"
#include "api/operations/backups/import_operations.h"
#include "api/operations/backups/job_size.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/bucket_location.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/import_record.h"
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/requester.h"
#include "api/operations/tables/create_table.h"
#include "api/shapes/record_shapes.h"
#include "api/shapes/table_shapes.h"
#include "model/checksum.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kSourceMembers[] = {
    {"S3BucketOwner", &kS3BucketOwner},
    {"S3Bucket", &kS3Bucket, kRequired},
    {"S3KeyPrefix", &kS3Prefix},
};
constexpr Shape kS3BucketSource = structure_of("S3BucketSource", kSourceMembers);
constexpr std::string_view kInputFormatValues[] = {"DYNAMODB_JSON", "ION", "CSV"};
constexpr Shape kInputFormat = enum_of("InputFormat", kInputFormatValues);
constexpr Shape kCsvDelimiter = string_of("CsvDelimiter", {1, 1});
constexpr Shape kCsvHeader = string_of("CsvHeader", {1, 65536});
constexpr Shape kCsvHeaderList = list_of("CsvHeaderList", kCsvHeader, {1, 255});
constexpr Member kCsvMembers[] = {
    {"Delimiter", &kCsvDelimiter},
    {"HeaderList", &kCsvHeaderList},
};
constexpr Shape kCsvOptions = structure_of("CsvOptions", kCsvMembers);
constexpr Member kFormatOptionsMembers[] = {
    {"Csv", &kCsvOptions},
};
constexpr Shape kInputFormatOptions = structure_of("InputFormatOptions", kFormatOptionsMembers);
constexpr Member kTableMembers[] = {
    {"TableName", &kTableName, kRequired},
    {"AttributeDefinitions", &kAttributeDefinitions, kRequired},
    {"KeySchema", &kKeySchema, kRequired},
    {"BillingMode", &kBillingMode},
    {"ProvisionedThroughput", &kProvisionedThroughput},
    {"OnDemandThroughput", &kOnDemandThroughput},
    {"SSESpecification", &kSSESpecification},
    {"GlobalSecondaryIndexes", &kGlobalSecondaryIndexList},
    {"VectorIndexes", &kVectorIndexList},
};
constexpr Shape kTableCreationParameters = structure_of("TableCreationParameters", kTableMembers);
constexpr Member kImportTableMembers[] = {
    {"ClientToken", &kClientToken},
    {"S3BucketSource", &kS3BucketSource, kRequired},
    {"InputFormat", &kInputFormat, kRequired},
    {"InputFormatOptions", &kInputFormatOptions},
    {"InputCompressionType", &kInputCompressionType},
    {"TableCreationParameters", &kTableCreationParameters, kRequired},
};
constexpr Shape kImportTableInput = structure_of("ImportTableInput", kImportTableMembers);

constexpr std::string_view kDelimiters = ",;:|\t ";
constexpr size_t kImportsMax = 50;  // under way, as on the service

Result<void> read_csv_options(const json::Value& body, ImportRecord& record) {
  const auto options = json::member(body, "InputFormatOptions");
  if (!options) return {};
  const auto csv = json::member(*options, "Csv");
  if (csv && record.format != "CSV")
    return validation_error("Invalid Request: Unsupported InputFormatOptions for the given input format: " + record.format + ".");
  record.options = simdjson::minify(*options);
  if (!csv) return {};
  const auto delimiter = read_text(*csv, "Delimiter");
  if (delimiter && kDelimiters.find(*delimiter) == std::string_view::npos)
    return validation_error(violation(kCsvDelimiter, json::member(*csv, "Delimiter"), "inputFormatOptions.csv.delimiter",
                                      "Member must satisfy regular expression pattern: [,;:|\\t ]"));
  return {};
}

Result<std::shared_ptr<Request>> read_import_table(const json::Value& body) {
  if (auto fits = check_job_size(minimum_json_bytes(body), model::kDocumentBytesMax); !fits) return Failure(fits.error());
  auto request = std::make_shared<ImportTableRequest>();
  ImportRecord& record = request->record;
  record.format = *read_text(body, "InputFormat");
  record.compression = read_text(body, "InputCompressionType").value_or("NONE");
  auto location = read_bucket(*json::member(body, "S3BucketSource"), "S3KeyPrefix", "s3BucketSource.");
  if (!location) return Failure(location.error());
  static_cast<BucketLocation&>(record) = std::move(*location);
  auto token = read_client_token(body);
  if (!token) return Failure(token.error());
  record.token = std::move(*token);
  if (auto options = read_csv_options(body, record); !options) return Failure(options.error());
  const json::Value parameters = *json::member(body, "TableCreationParameters");
  auto create = kCreateTable.parse(parameters);
  if (!create) return Failure(create.error());
  record.parameters = simdjson::minify(parameters);
  record.table = (*create)->table_name;
  request->table_name = request->table_given = record.table;
  request->create = std::move(*create);
  record.request = model::checksum_of({encode_import(record)});
  record.requester = read_requester(body);  // a retry may come with another key
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_import_table(const TableView& tables, const Request& request, model::Stamp stamp) {
  const auto& asked = static_cast<const ImportTableRequest&>(request);
  auto known = look_at_transfers<ImportRecord>(tables, model::DocumentKind::kImport, decode_import, asked.record.token, stamp);
  if (known.repeated) {
    if (known.repeated->request != asked.record.request)
      return import_conflict("Import conflict: Duplicate request detected with conflicting parameters").error;
    return Answer(StaticAnswer{describe_import(*known.repeated)});
  }
  Evaluation created = kCreateTable.evaluate(tables, *asked.create, stamp);
  auto* effects = std::get_if<Effects>(&created);
  if (!effects) return created;
  if (auto room = check_transfer_room(known, kImportsMax, "imports"); !room) return std::move(room).error();
  ImportRecord record = asked.record;
  model::Table& table = effects->tables.front().table;
  record.id = backup_id(table, stamp);  // imports have ids of the same form
  record.region = request.region;
  record.started = stamp;
  table.status = model::TableStatus::kCreating;
  table.restore = model::Restore{record.id, {}, {}, stamp, 0};
  effects->answer = StaticAnswer{describe_import(record)};
  for (model::DocumentChange& change : known.old) effects->documents.push_back(std::move(change));
  effects->documents.push_back(put_import(record));
  return created;
}

}  // namespace

constinit const RecordOperation kImportTable("ImportTable", kImportTableInput, true, read_import_table, evaluate_import_table);

}  // namespace stator::api
