// Responses are read as TemplateNodes, so that they can be compared with definitions.
#include "server/init/table_calls.h"

#include <algorithm>

#include "client/pager.h"
#include "client/table_description.h"

namespace stator::server {
namespace {

model::Result<TemplateNode, api::ServiceError> node_of_response(std::string_view response) {
  auto node = parse_template(response);
  if (!node || !node->is_map()) return model::Failure(api::ServiceError{"UnknownError", "the response is not JSON"});
  return std::move(*node);
}

model::Result<TemplateNode, api::ServiceError> call_for_node(client::ClusterApi& api, std::string_view operation,
                                                             const std::string& table) {
  const auto response =
      api.call(operation, request_json(TemplateNode::of_members({{"TableName", TemplateNode::of_text(table)}})));
  if (!response) return model::Failure(response.error());
  return node_of_response(*response);
}

bool has_table_settled(const client::DescribedTable& table) {
  const auto is_changing = [](const std::string& status) {
    return status == "CREATING" || status == "UPDATING" || status == "DELETING";
  };
  return !table || (!is_changing(table->status) &&
                    std::ranges::none_of(table->index_statuses, [&](const auto& index) { return is_changing(index.second); }));
}

}  // namespace

model::Result<std::vector<std::string>, std::string> list_all_tables(client::ClusterApi& api) {
  std::vector<std::string> names;
  for (client::Pager pager(api, "ListTables"); !pager.done();) {
    const auto page = pager.next({});
    if (!page) return model::Failure(page.error().message);
    for (const api::json::Value name : api::json::array_of(*api::json::member(*page, "TableNames"))) {
      if (name.is_string()) names.emplace_back(api::json::text_of(name));
    }
  }
  return names;
}

model::Result<TableState, api::ServiceError> read_table_state(client::ClusterApi& api, const std::string& table) {
  const auto described = client::describe_table(api, table);
  if (!described) return model::Failure(described.error());
  const auto description = node_of_response(described->json);
  if (!description) return model::Failure(description.error());
  TableState state{(*description)["Table"]};
  if (const auto response = call_for_node(api, "DescribeTimeToLive", table)) {
    const TemplateNode& expiry = (*response)["TimeToLiveDescription"];
    state.time_to_live = expiry["TimeToLiveStatus"].text.starts_with("ENABL") ? expiry["AttributeName"].text : "";
  }
  if (const auto response = call_for_node(api, "DescribeContinuousBackups", table)) {
    const TemplateNode& recovery = (*response)["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"];
    state.recovery = recovery["PointInTimeRecoveryStatus"].text == "ENABLED";
  }
  return state;
}

model::Result<bool, api::ServiceError> await_settled_table(client::ClusterApi& api, const std::string& table, os::Retry retry) {
  const client::DescribedTable description = client::await_table(api, table, std::move(retry), has_table_settled);
  if (!description) return model::Failure(description.error());
  return has_table_settled(description);
}

}  // namespace stator::server
