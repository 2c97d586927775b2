// ListContributorInsights: what has them on, by the table's name, the table itself before its indexes. Pure.
#include <algorithm>

#include "api/operations/shared/absent_feature.h"
#include "api/operations/shared/static_answer.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/tables/contributor_insights.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Shape kListContributorInsightsLimit = integer_of("ListContributorInsightsLimit", {.max = 100});
constexpr Member kListContributorInsightsMembers[] = {
    {"TableName", &kTableNameOrArn},
    {"NextToken", &kNextTokenString},
    {"MaxResults", &kListContributorInsightsLimit},
};
constexpr Shape kListContributorInsightsInput = structure_of("ListContributorInsightsInput", kListContributorInsightsMembers);

constexpr int64_t kListedInsights = 100;

struct ListInsightsRequest : Request {
  std::string after;  // "orders/by-date", "orders/": the last one that was listed; empty: from the first on
  size_t limit = kListedInsights;
};

struct ListedInsights {
  std::string place;  // as ListInsightsRequest::after
  std::string table, index;
  InsightsRecord::Target target;
};

Result<std::shared_ptr<Request>> read_list_insights(const json::Value& body) {
  auto request = std::make_shared<ListInsightsRequest>();
  if (json::member(body, "TableName")) {
    if (auto done = read_table_name(body, *request); !done) return Failure(std::move(done).error());
  }
  if (const auto token = read_text(body, "NextToken")) {
    request->after = json::is_base64(*token) ? json::unbase64(*token) : std::string();
    if (request->after.find('/') == std::string::npos) return invalid_next_token(*token);
  }
  request->limit = static_cast<size_t>(std::max<int64_t>(1, read_integer(body, "MaxResults").value_or(kListedInsights)));
  return std::shared_ptr<Request>(std::move(request));
}

void add_listed(const model::Table& table, const InsightsRecord& record, std::vector<ListedInsights>& out) {
  for (const InsightsRecord::Target& target : record.targets) {
    const model::GlobalIndex* index = target.index == 0 ? nullptr : table.find_global(target.index);
    if (!target.on || (target.index != 0 && index == nullptr)) continue;
    const std::string name = index == nullptr ? std::string() : index->name;
    out.push_back({table.name + "/" + name, table.name, name, target});
  }
}

Evaluation evaluate_list_insights(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const ListInsightsRequest&>(request);
  const bool of_one = !asked.table_name.empty();
  if (of_one && find_table(tables, request) == nullptr) return table_not_found(request.table_name).error;
  std::vector<ListedInsights> found;
  tables.list_documents(model::DocumentKind::kContributorInsights, "", [&](const std::string& uuid, const std::string& text) {
    const auto record = decode_insights(text);
    if (!record || (of_one && record->table != asked.table_name)) return true;
    const model::Table* table = tables.find(record->table);
    if (table != nullptr && table->uuid == uuid) add_listed(*table, *record, found);
    return true;
  });
  std::erase_if(found, [&](const ListedInsights& one) { return one.place <= asked.after; });
  std::ranges::sort(found, {}, &ListedInsights::place);
  const size_t count = std::min(found.size(), asked.limit);
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("ContributorInsightsSummaries").begin_array();
  for (size_t i = 0; i < count; ++i) {
    out.begin_object();
    write_insights(found[i].table, found[i].index, insights_status(&found[i].target), &found[i].target, out);
    out.end_object();
  }
  out.end_array();
  if (count < found.size()) out.key("NextToken").string(json::base64(found[count - 1].place));
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kListContributorInsights("ListContributorInsights", kListContributorInsightsInput, false,
                                                         read_list_insights, evaluate_list_insights);

}  // namespace stator::api
