// DescribeContributorInsights, and what it shares with its neighbours. Pure.
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/static_answer.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/tables/contributor_insights.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kDescribeContributorInsightsMembers[] = {
    {"TableName", &kTableNameOrArn, kRequired},
    {"IndexName", &kIndexName},
};
constexpr Shape kDescribeContributorInsightsInput =
    structure_of("DescribeContributorInsightsInput", kDescribeContributorInsightsMembers);

constexpr size_t kRuleBytesMax = 128;  // of ContributorInsightsRule, in the API's model

// "DynamoDBContributorInsights-PKC-orders-1576629651520". The names of long tables and indexes are cut.
std::string rule_name(std::string_view what, const std::string& resource, const InsightsRecord::Target& target) {
  const std::string prefix = "DynamoDBContributorInsights-" + std::string(what) + "-";
  const std::string suffix = "-" + std::to_string(target.enabled.micros / 1000);
  return prefix + resource.substr(0, kRuleBytesMax - prefix.size() - suffix.size()) + suffix;
}

Result<std::shared_ptr<Request>> read_describe_insights(const json::Value& body) {
  auto request = std::make_shared<InsightsRequest>();
  if (auto done = read_insights_target(body, *request); !done) return Failure(std::move(done).error());
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_describe_insights(const TableView& tables, const Request& request, model::Stamp) {
  const model::Table* table = find_table(tables, request);
  if (table == nullptr) return table_not_found(request.table_name).error;
  const auto& asked = static_cast<const InsightsRequest&>(request);
  const auto index = find_insights_index(*table, asked);
  if (!index) return index.error();
  const auto record = find_insights(tables, *table);
  const InsightsRecord::Target* target = record ? record->find(*index ? (*index)->number : uint16_t{0}) : nullptr;
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object();
  write_insights(table->name, asked.index, insights_status(target), target, out);
  if (target != nullptr && target->on) {
    const bool sorted = *index ? !(*index)->sort_key.empty() : table->key.sort_key.has_value();
    const std::string resource = asked.index.empty() ? table->name : table->name + "-" + asked.index;
    out.key("ContributorInsightsRuleList").begin_array();
    for (const std::string_view accessed : {"PKC", "SKC"}) {
      if (!target->throttled_only && (sorted || accessed == "PKC")) out.string(rule_name(accessed, resource, *target));
    }
    for (const std::string_view throttled : {"PKT", "SKT"}) {
      if (sorted || throttled == "PKT") out.string(rule_name(throttled, resource, *target));
    }
    out.end_array();
  }
  if (target != nullptr) out.key("LastUpdateDateTime").number(seconds_of(target->changed));
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

Result<void> read_insights_target(const json::Value& body, InsightsRequest& request) {
  request.index = text_of(body, "IndexName");
  return read_table_name(body, request);
}

Result<const model::GlobalIndex*> find_insights_index(const model::Table& table, const InsightsRequest& request) {
  const model::GlobalIndex* index = request.index.empty() ? nullptr : table.find_secondary(request.index);
  if (index == nullptr && !request.index.empty())
    return resource_not_found("Index: " + request.index + " not found for table: " + table.name);
  return index;
}

std::string_view insights_status(const InsightsRecord::Target* target) {
  return target != nullptr && target->on ? "ENABLED" : "DISABLED";
}

void write_insights(std::string_view table, std::string_view index, std::string_view status, const InsightsRecord::Target* target,
                    json::Writer& out) {
  out.key("TableName").string(table);
  if (!index.empty()) out.key("IndexName").string(index);
  out.key("ContributorInsightsStatus").string(status);
  if (target != nullptr)
    out.key("ContributorInsightsMode").string(target->throttled_only ? "THROTTLED_KEYS" : "ACCESSED_AND_THROTTLED_KEYS");
}

constinit const RecordOperation kDescribeContributorInsights("DescribeContributorInsights", kDescribeContributorInsightsInput,
                                                             false, read_describe_insights, evaluate_describe_insights);

}  // namespace stator::api
