// An action that is not known here needs all streams, so a new operation opens no way to the rows.
#include "api/access/group_demands.h"

#include <set>

#include "api/access/request_demands.h"
#include "api/internal/groups_table.h"
#include "api/operations/items/scan.h"
#include "api/operations/tables/create_table.h"
#include "model/assert.h"

namespace stator::access {
namespace {

const model::Table& standard_groups_table() {
  static const model::Table table = [] {
    api::json::Parser parser;
    const std::string body = api::create_groups_table_body();
    const auto request = api::kCreateTable.parse(*parser.parse(body));
    STATOR_ASSERT(request.ok(), "members create the table with this request");
    return static_cast<const api::CreateTableRequest&>(**request).table;
  }();
  return table;
}

bool reaches_no_group(std::string_view action) {
  return action.starts_with("dynamodb:Describe") || action.starts_with("dynamodb:List") ||
         action == "dynamodb:GetResourcePolicy" || action == "dynamodb:CreateTable";
}

// Empty unless the demand is limited to these partition keys.
std::vector<std::string> named_groups(const api::TableView& tables, const Demand& demand, const api::Request& request) {
  if ((demand.keys & kLeadingKeys) == 0 || !demand.below.empty()) return {};
  // A member has to learn that the table is missing, since it then creates it again.
  const model::Table* table = tables.find(demand.table);
  Facts facts = facts_of(request, demand, [&](std::string_view) { return table != nullptr ? table : &standard_groups_table(); });
  if (facts.full_table_scan.value_or(false)) return {};
  return std::move(facts.partition_keys[0]);
}

// Groups follow a table's name, so they belong to the last table of that name that has had a stream.
const model::Table* last_table_with_stream(const api::TableView& tables, std::string_view name) {
  const model::Table* present = tables.find(name);
  if (present != nullptr && !present->streams.empty()) return present;
  const model::Table* last = nullptr;
  tables.list(std::string(name) + "/", [&](const model::Table& other) {
    if (model::client_name(other) != name) return false;
    if (!other.index_of && !other.streams.empty() && (last == nullptr || other.deleted > last->deleted)) last = &other;
    return true;
  });
  return last;
}

}  // namespace

Demands group_demands(const api::TableView& tables, const Demand& demand, const api::Request* request) {
  // Another region decides about its own table.
  if (reaches_no_group(demand.action) || !demand.region.empty()) return {};
  if (request == nullptr) return reaching_all_groups(tables);
  if (lists_groups(*request)) return {};
  Demands demands;
  for (const std::string& group : named_groups(tables, demand, *request)) demands.push_back(reaching_group(tables, group));
  if (demands.empty()) return reaching_all_groups(tables);
  return demands;
}

bool lists_groups(const api::Request& request) {
  if (request.table_name != api::kGroupsTable) return false;
  if (request.operation == nullptr || request.operation->kind() != api::OperationKind::kPage) return false;  // null: a live tail
  const auto& page = static_cast<const api::PageRequest&>(request);
  return page.condition_on_keys() == nullptr && !page.index_name && !page.projection && !page.count_only;
}

Demands creating_groups_table(const api::TableView& tables, const api::CreateTableRequest& request) {
  return request.table == standard_groups_table() && !request.stream ? Demands() : reaching_all_groups(tables);
}

Demand reaching_group(const api::TableView& tables, std::string_view group) {
  const std::string_view name = group.substr(0, group.find('/'));
  const model::Table* table = last_table_with_stream(tables, name);
  const model::Stream* stream = table == nullptr ? nullptr : table->client_stream();
  return reading_stream(name, stream == nullptr ? "*" : stream->label());
}

// The wildcard stands for past and future tables. It matches no Deny that names a table, so each present one is asked for too.
Demands reaching_all_groups(const api::TableView& tables) {
  std::set<std::string_view> names;
  tables.list({}, [&](const model::Table& table) {
    if (!table.hidden() || !table.streams.empty()) names.insert(model::client_name(table));
    return true;
  });
  Demands demands{reading_stream("*", "*")};
  for (const std::string_view name : names) demands.push_back(reaching_group(tables, name));
  return demands;
}

}  // namespace stator::access
