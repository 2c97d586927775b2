// UpdateContributorInsights: turns the counting of keys on or off, for a table or a global index. Takes effect at once; the
// answer says ENABLING and DISABLING as the service's does. Pure.
#include <algorithm>

#include "api/operations/shared/static_answer.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/tables/contributor_insights.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr std::string_view kActionValues[] = {"ENABLE", "DISABLE"};
constexpr Shape kAction = enum_of("ContributorInsightsAction", kActionValues);
constexpr std::string_view kModeValues[] = {"ACCESSED_AND_THROTTLED_KEYS", "THROTTLED_KEYS"};
constexpr Shape kMode = enum_of("ContributorInsightsMode", kModeValues);
constexpr Member kUpdateContributorInsightsMembers[] = {
    {"TableName", &kTableNameOrArn, kRequired},
    {"IndexName", &kIndexName},
    {"ContributorInsightsAction", &kAction, kRequired},
    {"ContributorInsightsMode", &kMode},
};
constexpr Shape kUpdateContributorInsightsInput =
    structure_of("UpdateContributorInsightsInput", kUpdateContributorInsightsMembers);

struct UpdateInsightsRequest : InsightsRequest {
  bool on = false;
  bool throttled_only = false;  // where it is turned on. Left out, the mode is the wider one, whatever it was before
};

Result<std::shared_ptr<Request>> read_update_insights(const json::Value& body) {
  auto request = std::make_shared<UpdateInsightsRequest>();
  if (auto done = read_insights_target(body, *request); !done) return Failure(std::move(done).error());
  request->on = read_text(body, "ContributorInsightsAction") == "ENABLE";
  request->throttled_only = read_text(body, "ContributorInsightsMode") == "THROTTLED_KEYS";
  return std::shared_ptr<Request>(std::move(request));
}

Result<void> check_active(const model::Table& table, const model::GlobalIndex* index) {
  const auto refused = [](std::string_view status) {
    return validation_error("Table or Index is not in a valid state to update Key Access Insights: " + std::string(status) +
                            " must be ACTIVE to enable ContributorInsights.");
  };
  if (table.status == model::TableStatus::kCreating || table.status == model::TableStatus::kDeleting)
    return refused("TableStatus");
  if (index != nullptr && index->status != model::TableStatus::kActive) return refused("IndexStatus");
  return {};
}

StaticAnswer updated(const model::Table& table, const UpdateInsightsRequest& asked, std::string_view status,
                     const InsightsRecord::Target* target) {
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object();
  write_insights(table.name, asked.index, status, target, out);
  out.end_object();
  return answer;
}

Evaluation evaluate_update_insights(const TableView& tables, const Request& request, model::Stamp stamp) {
  const model::Table* table = find_table(tables, request);
  if (table == nullptr) return table_not_found(request.table_name).error;
  const auto& asked = static_cast<const UpdateInsightsRequest&>(request);
  const auto index = find_insights_index(*table, asked);
  if (!index) return index.error();
  if (asked.on) {
    if (auto active = check_active(*table, *index); !active) return std::move(active).error();
  }
  InsightsRecord record = find_insights(tables, *table).value_or(InsightsRecord{});
  const uint16_t number = *index ? (*index)->number : uint16_t{0};
  const InsightsRecord::Target* before = record.find(number);
  const bool was_on = before != nullptr && before->on;
  if (asked.on == was_on && (!was_on || asked.throttled_only == before->throttled_only))
    return Answer(updated(*table, asked, insights_status(before), before));

  InsightsRecord::Target target = before ? *before : InsightsRecord::Target{};
  target.index = number;
  target.on = asked.on;
  target.changed = stamp;
  if (asked.on) target.throttled_only = asked.throttled_only;
  if (!was_on) target.enabled = stamp;
  record.table = table->name;
  // Indexes that are gone go from here, too.
  std::erase_if(record.targets, [&](const InsightsRecord::Target& one) {
    return one.index == number || (one.index != 0 && table->find_global(one.index) == nullptr);
  });
  record.targets.push_back(target);
  Effects effects;
  effects.documents.push_back({{model::DocumentKind::kContributorInsights, table->uuid}, encode_insights(record)});
  effects.answer = updated(*table, asked, asked.on ? "ENABLING" : "DISABLING", &target);
  return effects;
}

}  // namespace

constinit const RecordOperation kUpdateContributorInsights("UpdateContributorInsights", kUpdateContributorInsightsInput, true,
                                                           read_update_insights, evaluate_update_insights);

}  // namespace stator::api
