// ListBulkOperations: those of the last 90 days, the newest first. Pure.
#include <ranges>

#include "api/operations/backups/bulk_operations.h"
#include "api/operations/shared/absent_feature.h"
#include "api/operations/shared/common.h"
#include "model/digest.h"

namespace stator::api {
namespace {

constexpr Shape kListBulkLimit = integer_of("ListBulkOperationsMaxLimit", {1, 25});
constexpr Shape kListBulkToken = string_of("BulkOperationNextToken", {1, 1024});
constexpr Member kListBulkMembers[] = {{"MaxResults", &kListBulkLimit}, {"NextToken", &kListBulkToken}};
constexpr Shape kListBulkInput = structure_of("ListBulkOperationsInput", kListBulkMembers);

// A token is the hex of an id and a dot, since the model wants a multiple of 16 digits.
constexpr size_t kBulkIdSize = 23;

struct ListBulkRequest : Request {
  std::string before;  // the id of the last one that was listed; empty: from the newest on
  size_t limit = 10;
};

Result<std::shared_ptr<Request>> read_list_bulk(const json::Value& body) {
  auto request = std::make_shared<ListBulkRequest>();
  if (const auto token = read_text(body, "NextToken")) {
    const std::string id = model::from_hex(*token).value_or("");
    if (id.size() != kBulkIdSize + 1) return invalid_next_token(*token);
    request->before = id.substr(0, kBulkIdSize);
  }
  if (const auto limit = read_integer(body, "MaxResults")) request->limit = static_cast<size_t>(*limit);
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_list_bulk(const TableView& tables, const Request& request, model::Stamp now) {
  const auto& asked = static_cast<const ListBulkRequest&>(request);
  std::vector<std::string> ids;
  tables.list_documents(model::DocumentKind::kBulkPut, "", [&](const std::string& id, const std::string& /*document*/) {
    if (asked.before.empty() || id < asked.before) ids.push_back(id);
    return true;
  });
  std::vector<BulkRecord> found;
  for (size_t i = ids.size(); i > 0 && found.size() <= asked.limit; --i) {
    auto record = find_bulk_record(tables, ids[i - 1]);
    if (record && record->started.micros + kRecordLife >= now.micros) found.push_back(std::move(*record));
  }
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("BulkOperationsSummaryList").begin_array();
  for (const BulkRecord& record : found | std::views::take(asked.limit)) {
    write_bulk_summary(record, out.begin_object());
    out.end_object();
  }
  out.end_array();
  if (found.size() > asked.limit) out.key("NextToken").string(model::hex_of(found[asked.limit - 1].id + "."));
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kListBulkOperations("ListBulkOperations", kListBulkInput, false, read_list_bulk,
                                                    evaluate_list_bulk);

}  // namespace stator::api
