// ListImports: the newest first. Pure.
#include <algorithm>

#include "api/operations/shared/absent_feature.h"
#include "api/operations/shared/common.h"
#include "api/operations/backups/import_operations.h"
#include "api/operations/shared/import_record.h"
#include "api/operations/shared/table_description.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Shape kListImportsMaxLimit = integer_of("ListImportsMaxLimit", {1, 25});
constexpr Shape kImportNextToken = string_of("ImportNextToken", {112, 1024});
constexpr Member kMembers[] = {
    {"TableArn", &kTableArn},
    {"PageSize", &kListImportsMaxLimit},
    {"NextToken", &kImportNextToken},
};
constexpr Shape kInput = structure_of("ListImportsInput", kMembers);

constexpr size_t kListedImports = 10;
constexpr size_t kImportIdSize = 23;  // "01489173575360-b308cd7d"
// SDKs refuse a shorter one: the id in base64, and dots behind it.
constexpr size_t kImportTokenSize = 112;

struct ListImportsRequest : Request {
  std::string before;  // the id of the last one that was listed; empty: from the newest on
  size_t limit = kListedImports;
};

Result<std::shared_ptr<Request>> read_list_imports(const json::Value& body) {
  auto request = std::make_shared<ListImportsRequest>();
  if (const auto arn = read_text(body, "TableArn")) {
    const auto table = table_name_of(*arn);
    if (!table) return invalid_parameters("tableArn is not a valid ARN");
    request->table_name = request->table_given = *table;
  }
  if (const auto token = read_text(body, "NextToken")) {
    const std::string_view id = token->substr(0, token->find('.'));
    request->before = json::is_base64(id) ? json::unbase64(id) : std::string();
    if (request->before.size() != kImportIdSize) return invalid_next_token(*token);
  }
  if (const auto limit = read_integer(body, "PageSize")) request->limit = static_cast<size_t>(*limit);
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_list_imports(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const ListImportsRequest&>(request);
  const DocumentKey listing{model::DocumentKind::kImport, DocumentIndex::kListed, asked.table_name};
  const std::vector<ImportRecord> found = newest_transfers(tables, listing, decode_import, asked.before, asked.limit + 1);
  const size_t count = std::min(found.size(), asked.limit);
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("ImportSummaryList").begin_array();
  for (size_t i = 0; i < count; ++i) write_import_summary(found[i], out);
  out.end_array();
  if (count < found.size()) {
    std::string token = json::base64(found[count - 1].id);
    token.resize(kImportTokenSize, '.');
    out.key("NextToken").string(token);
  }
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kListImports("ListImports", kInput, false, read_list_imports, evaluate_list_imports);

}  // namespace stator::api
