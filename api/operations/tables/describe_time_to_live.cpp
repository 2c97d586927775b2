// DescribeTimeToLive: whether a table's items expire, and by which attribute. Evaluated by any fresh replica of group 0.
// Source: API_DescribeTimeToLive. Pure.
#include "api/operations/tables/table_operations.h"

#include "api/operations/shared/table_description.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"TableName", &kTableNameOrArn, kRequired},
};
constexpr Shape kInput = structure_of("DescribeTimeToLiveInput", kMembers);

Evaluation evaluate_describe_time_to_live(const TableView& tables, const Request& request, model::Stamp) {
  const model::Table* table = find_table(tables, request);
  if (table == nullptr) return table_not_found(request.table_name).error;
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("TimeToLiveDescription").begin_object();
  out.key("TimeToLiveStatus").string(table->time_to_live.enabled ? "ENABLED" : "DISABLED");
  // A table that had one once says nothing of it.
  if (table->time_to_live.enabled) out.key("AttributeName").string(table->time_to_live.attribute);
  out.end_object().end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kDescribeTimeToLive("DescribeTimeToLive", kInput, false, read_table_request,
                                                    evaluate_describe_time_to_live);

}  // namespace stator::api
