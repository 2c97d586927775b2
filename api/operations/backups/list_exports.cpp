// ListExports: the newest first. Of one table: only while it is there. Pure.
#include <algorithm>

#include "api/operations/shared/absent_feature.h"
#include "api/operations/shared/common.h"
#include "api/operations/backups/export_operations.h"
#include "api/operations/shared/export_record.h"
#include "api/operations/shared/table_description.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Shape kListExportsMaxLimit = integer_of("ListExportsMaxLimit", {1, 25});
constexpr Shape kExportNextToken = string_of("ExportNextToken");
constexpr Member kMembers[] = {
    {"TableArn", &kTableArn},
    {"MaxResults", &kListExportsMaxLimit},
    {"NextToken", &kExportNextToken},
};
constexpr Shape kInput = structure_of("ListExportsInput", kMembers);

constexpr size_t kListedExports = 10;
constexpr size_t kExportIdSize = 23;  // "01489173575360-b308cd7d"

struct ListExportsRequest : Request {
  std::string before;  // the id of the last one that was listed; empty: from the newest on
  size_t limit = kListedExports;
};

Result<std::shared_ptr<Request>> read_list_exports(const json::Value& body) {
  auto request = std::make_shared<ListExportsRequest>();
  if (const auto arn = read_text(body, "TableArn")) {
    const auto table = table_name_of(*arn);
    if (!table) return invalid_parameters("tableArn is not a valid ARN");
    request->table_name = request->table_given = *table;
  }
  if (const auto token = read_text(body, "NextToken")) {
    request->before = json::is_base64(*token) ? json::unbase64(*token) : std::string();
    if (request->before.size() != kExportIdSize) return invalid_next_token(*token);
  }
  if (const auto limit = read_integer(body, "MaxResults")) request->limit = static_cast<size_t>(*limit);
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_list_exports(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const ListExportsRequest&>(request);
  const model::Table* table = asked.table_name.empty() ? nullptr : find_table(tables, request);
  std::vector<ExportRecord> found;
  const DocumentKey listing{model::DocumentKind::kExport, DocumentIndex::kListed, table ? table->uuid : ""};
  if (table || asked.table_name.empty()) found = newest_transfers(tables, listing, decode_export, asked.before, asked.limit + 1);
  const size_t count = std::min(found.size(), asked.limit);
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("ExportSummaries").begin_array();
  for (size_t i = 0; i < count; ++i) {
    out.begin_object().key("ExportArn").string(found[i].arn()).key("ExportStatus").string(transfer_status_name(found[i].status));
    out.key("ExportType").string(found[i].type_name()).end_object();
  }
  out.end_array();
  if (count < found.size()) out.key("NextToken").string(json::base64(found[count - 1].id));
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kListExports("ListExports", kInput, false, read_list_exports, evaluate_list_exports);

}  // namespace stator::api
