// The document of Contributor Insights, as JSON. Pure.
#include "api/operations/shared/insights_record.h"

#include <algorithm>

#include "api/record_codec.h"

namespace stator::api {
namespace {

void insights_target_fields(json::Fields& field, InsightsRecord::Target& target) {
  field("Index", target.index);
  field("On", target.on, json::kCoerce);
  field("ThrottledOnly", target.throttled_only, json::kCoerce);
  field("Enabled", target.enabled, json::kOmitEmpty);
  field("Changed", target.changed, json::kOmitEmpty);
}

void insights_fields(json::Fields& field, InsightsRecord& record) {
  field("Table", record.table);
  field.objects("Targets", record.targets, insights_target_fields, json::kStrict);
}

}  // namespace

const InsightsRecord::Target* InsightsRecord::find(uint16_t index) const {
  const auto found = std::ranges::find(targets, index, &Target::index);
  return found == targets.end() ? nullptr : &*found;
}

std::string encode_insights(const InsightsRecord& record) { return json::encode(record, insights_fields); }

std::optional<InsightsRecord> decode_insights(std::string_view document) { return json::decode(document, insights_fields); }

std::optional<InsightsRecord> find_insights(const TableView& tables, const model::Table& table) {
  return json::decode(tables.document({model::DocumentKind::kContributorInsights, table.uuid}), insights_fields);
}

}  // namespace stator::api
