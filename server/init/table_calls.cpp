// Responses are read as TemplateNodes, so that they can be compared with definitions.
#include "server/init/table_calls.h"

#include <algorithm>

#include "consumers/table_description.h"

namespace stator::server {
namespace {

model::Result<TemplateNode, consumers::ServiceError> node_of_response(std::string_view response) {
  auto node = parse_template(response);
  if (!node || !node->is_map()) return model::Failure(consumers::ServiceError{"UnknownError", "the response is not JSON"});
  return std::move(*node);
}

// The request has one field, or none if `value` is empty.
model::Result<TemplateNode, consumers::ServiceError> call_for_node(consumers::ClusterApi& api, std::string_view operation,
                                                                   std::string_view field, const std::string& value) {
  const auto response =
      api.call(operation, value.empty() ? "{}" : request_json(TemplateNode::of_members({{field, TemplateNode::of_text(value)}})));
  if (!response) return model::Failure(response.error());
  return node_of_response(*response);
}

bool has_table_settled(const consumers::DescribedTable& table) {
  const auto is_changing = [](const std::string& status) {
    return status == "CREATING" || status == "UPDATING" || status == "DELETING";
  };
  return !table || (!is_changing(table->status) &&
                    std::ranges::none_of(table->index_statuses, [&](const auto& index) { return is_changing(index.second); }));
}

}  // namespace

model::Result<std::vector<std::string>, std::string> list_all_tables(consumers::ClusterApi& api) {
  std::vector<std::string> names;
  std::string after;
  do {
    const auto page = call_for_node(api, "ListTables", "ExclusiveStartTableName", after);
    if (!page) return model::Failure(page.error().message);
    for (const TemplateNode& name : (*page)["TableNames"].elements) names.push_back(name.text);
    after = (*page)["LastEvaluatedTableName"].text;
  } while (!after.empty());
  return names;
}

model::Result<TableState, consumers::ServiceError> read_table_state(consumers::ClusterApi& api, const std::string& table) {
  const auto described = consumers::describe_table(api, table);
  if (!described) return model::Failure(described.error());
  const auto description = node_of_response(described->json);
  if (!description) return model::Failure(description.error());
  TableState state{(*description)["Table"]};
  if (const auto response = call_for_node(api, "DescribeTimeToLive", "TableName", table)) {
    const TemplateNode& expiry = (*response)["TimeToLiveDescription"];
    state.time_to_live = expiry["TimeToLiveStatus"].text.starts_with("ENABL") ? expiry["AttributeName"].text : "";
  }
  if (const auto response = call_for_node(api, "DescribeContinuousBackups", "TableName", table)) {
    const TemplateNode& recovery = (*response)["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"];
    state.recovery = recovery["PointInTimeRecoveryStatus"].text == "ENABLED";
  }
  return state;
}

model::Result<bool, consumers::ServiceError> await_settled_table(consumers::ClusterApi& api, const std::string& table,
                                                                 os::Retry retry) {
  const consumers::DescribedTable description = consumers::await_table(api, table, std::move(retry), has_table_settled);
  if (!description) return model::Failure(description.error());
  return has_table_settled(description);
}

}  // namespace stator::server
