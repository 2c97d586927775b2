// ListTables. Pure.
#include "api/operations/tables/list_tables.h"

#include "api/internal/groups_table.h"
#include "api/operations/shared/common.h"
#include "api/shapes/table_shapes.h"
#include "model/assert.h"
#include "model/limits.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Shape pattern_first(Shape shape) {
  shape.pattern_first = true;
  return shape;
}
constexpr Shape kStart = pattern_first(kTableName);
constexpr Member kMembers[] = {
    {"ExclusiveStartTableName", &kStart},
    {"Limit", &kListTablesInputLimit},
};
constexpr Shape kInput = structure_of("ListTablesInput", kMembers);

Result<std::shared_ptr<Request>> read_list_tables(const json::Value& body) {
  auto request = std::make_shared<ListTablesRequest>();
  request->after = read_text(body, "ExclusiveStartTableName").value_or("");
  request->limit = static_cast<uint32_t>(read_integer(body, "Limit").value_or(model::kListTablesLimitMax));
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_list_tables(const TableView& tables, const Request& request, model::Stamp) {
  const auto& list = static_cast<const ListTablesRequest&>(request);
  TableListAnswer answer;
  tables.list_subset(TableSubset::kVisible, list.after, [&](const model::Table& table) {
    if (table.name == kGroupsTable) return true;
    answer.more = answer.names.size() == list.limit;
    if (!answer.more) answer.names.push_back(table.name);
    return !answer.more;
  });
  return Answer(std::move(answer));
}

void write_list_tables_response(const Request&, const Answer& answer, json::Writer& out) {
  const auto* list = std::get_if<TableListAnswer>(&answer);
  STATOR_ASSERT(list != nullptr, "ListTables gives a list of tables");
  out.begin_object().key("TableNames").begin_array();
  for (const std::string& name : list->names) out.string(name);
  out.end_array();
  if (list->more) out.key("LastEvaluatedTableName").string(list->names.back());
  out.end_object();
}

}  // namespace

constinit const RecordOperation kListTables("ListTables", kInput, false, read_list_tables, evaluate_list_tables,
                                            write_list_tables_response);

}  // namespace stator::api
