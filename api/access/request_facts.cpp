// Attributes are those that a request names, not those that come back. Pure.
#include "api/access/request_facts.h"

#include <algorithm>
#include <set>

#include "api/expressions/binder.h"
#include "api/json.h"
#include "api/operations/items/get_item.h"
#include "api/operations/items/page_operation.h"
#include "api/operations/items/page_target.h"
#include "api/operations/items/write_operation.h"
#include "api/partiql/plan.h"

namespace stator::access {
namespace {

using api::ReturnConsumedCapacity;
using api::ReturnValues;

// As conditions compare it: a string itself, a number's digits, binary in base64.
std::string key_text(const model::AttributeValue& value) {
  if (const std::string* text = value.as_s()) return *text;
  if (const model::Number* number = value.as_n()) return number->to_string();
  if (const model::Binary* binary = value.as_b()) return api::json::base64(binary->bytes);
  return {};
}

void add_value(std::vector<std::string>& values, std::string text) {
  if (std::ranges::find(values, text) == values.end()) values.push_back(std::move(text));
}

// Keeps the order.
void remove_repeats(std::vector<std::string>& values) {
  std::set<std::string> seen;
  std::erase_if(values, [&](const std::string& value) { return !seen.insert(value).second; });
}

// The partition key of `item`, an item or a Key.
void add_partition_key(Facts& facts, const model::Table* table, const model::Item& item) {
  if (table != nullptr) {
    if (const auto* value = item.find(table->key.partition_key.name)) add_value(facts.partition_keys[0], key_text(*value));
    return;
  }
  for (const auto& [name, value] : item) {
    if (value.as_s() != nullptr || value.as_n() != nullptr || value.as_b() != nullptr)
      facts.partition_keys[0].push_back(key_text(value));
  }
  remove_repeats(facts.partition_keys[0]);
}

void add_names(Facts& facts, const std::vector<std::string>& names) {
  std::vector<std::string>& all = facts.attributes;
  all.insert(all.end(), names.begin(), names.end());
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
}

void add_names(Facts& facts, const model::Item& item) {
  std::vector<std::string> names;
  names.reserve(item.size());
  for (const auto& [name, value] : item) names.push_back(name);
  add_names(facts, names);
}

std::string_view capacity_name(ReturnConsumedCapacity capacity) {
  switch (capacity) {
    case ReturnConsumedCapacity::kNone:
      return "NONE";
    case ReturnConsumedCapacity::kTotal:
      return "TOTAL";
    case ReturnConsumedCapacity::kIndexes:
      return "INDEXES";
  }
  return "NONE";
}

std::string_view return_values_name(ReturnValues values) {
  switch (values) {
    case ReturnValues::kNone:
      return "NONE";
    case ReturnValues::kAllOld:
      return "ALL_OLD";
    case ReturnValues::kUpdatedOld:
      return "UPDATED_OLD";
    case ReturnValues::kAllNew:
      return "ALL_NEW";
    case ReturnValues::kUpdatedNew:
      return "UPDATED_NEW";
  }
  return "NONE";
}

std::string_view returning_name(partiql::Returning returning) {
  switch (returning) {
    case partiql::Returning::kNothing:
      return "NONE";
    case partiql::Returning::kAllOld:
      return "ALL_OLD";
    case partiql::Returning::kAllNew:
      return "ALL_NEW";
    case partiql::Returning::kModifiedOld:
      return "MODIFIED_OLD";
    case partiql::Returning::kModifiedNew:
      return "MODIFIED_NEW";
  }
  return "NONE";
}

Facts get_facts(const api::GetItemRequest& get, const model::Table* table, bool with_projection) {
  Facts facts;
  add_partition_key(facts, table, get.key);
  add_names(facts, get.key);
  if (get.projection && with_projection) add_names(facts, get.projection->attributes());
  facts.select = get.projection ? "SPECIFIC_ATTRIBUTES" : "ALL_ATTRIBUTES";
  facts.return_consumed_capacity = capacity_name(get.capacity);
  return facts;
}

void add_key_condition(const api::PageRequest& query, const model::Table* table, Facts& facts) {
  const auto target = table != nullptr ? api::page_target(*table, query) : api::Result<api::PageTarget>(api::PageTarget{});
  const bool known = table != nullptr && target.ok();
  const expressions::KeyAttributes keys = known ? api::key_attributes(*table, *target) : expressions::KeyAttributes{};
  std::vector<std::string> names;
  for (const expressions::KeyPredicate& predicate : query.condition_on_keys()->predicates()) {
    names.push_back(predicate.attribute);
    const auto place = std::ranges::find(keys.partition_key, predicate.attribute, &model::KeyAttribute::name);
    if (known && place == keys.partition_key.end()) continue;
    const size_t at = known ? static_cast<size_t>(place - keys.partition_key.begin()) : 0;
    facts.partition_keys[at].push_back(key_text(predicate.operand));
  }
  remove_repeats(facts.partition_keys[0]);
  add_names(facts, names);
}

// The keys of the requests that the statement is executed as. False: it may read the whole table.
bool add_planned_keys(const partiql::StatementRequest& request, const model::Table* table, Facts& facts) {
  const partiql::StatementPtr borrowed(partiql::StatementPtr(), &request);
  const auto run = table != nullptr ? partiql::plan(borrowed, *table) : api::Result<api::StatementRun>(api::resource_not_found());
  if (!run) {
    // The router may know the table or the index better a moment later. No key is empty, so no condition on keys allows this.
    const bool may_run = table == nullptr || request.statement.index;
    if (may_run) add_value(facts.partition_keys[0], {});
    return !may_run;
  }
  for (const api::RequestPtr& step : run->steps) {
    const bool is_page = step->operation->kind() == api::OperationKind::kPage;
    if (is_page && static_cast<const api::PageRequest&>(*step).condition_on_keys() == nullptr) return false;
    const Facts planned = is_page ? page_facts(static_cast<const api::PageRequest&>(*step), table) : item_facts(*step, table);
    for (size_t i = 0; i < kPartitionKeyAttributes; ++i) {
      for (const std::string& value : planned.partition_keys[i]) add_value(facts.partition_keys[i], value);
    }
  }
  return true;
}

Facts single_item_facts(const api::Request& request, const model::Table* table, bool with_projection) {
  if (const auto* get = dynamic_cast<const api::GetItemRequest*>(&request)) return get_facts(*get, table, with_projection);
  Facts facts;
  const auto* write = dynamic_cast<const api::WriteRequest*>(&request);
  if (write == nullptr) return facts;
  if (write->condition) add_names(facts, write->condition->attributes());
  facts.return_values = return_values_name(write->return_values);
  facts.return_consumed_capacity = capacity_name(write->capacity);
  add_partition_key(facts, table, write->item_or_key());
  if (write->effect() == api::WriteEffect::kStores) add_names(facts, write->item_or_key());
  if (const expressions::Update* update = write->update_expression()) add_names(facts, update->mentioned_attributes());
  return facts;
}

}  // namespace

Facts item_facts(const api::Request& request, const model::Table* table) { return single_item_facts(request, table, true); }

Facts page_facts(const api::PageRequest& request, const model::Table* table) {
  Facts facts;
  if (request.projection) add_names(facts, request.projection->attributes());
  if (request.filter) add_names(facts, request.filter->attributes());
  facts.select = request.index_name && !request.all_attributes ? "ALL_PROJECTED_ATTRIBUTES" : "ALL_ATTRIBUTES";
  if (request.projection) facts.select = "SPECIFIC_ATTRIBUTES";
  if (request.count_only) facts.select = "COUNT";
  facts.return_values = "NONE";
  facts.return_consumed_capacity = capacity_name(request.capacity);
  if (request.condition_on_keys() != nullptr) add_key_condition(request, table, facts);
  return facts;
}

Facts statement_facts(const partiql::StatementRequest& request, const model::Table* table) {
  const partiql::Statement& statement = request.statement;
  Facts facts;
  if (statement.kind == partiql::StatementKind::kInsert) {
    add_partition_key(facts, table, statement.item);
    add_names(facts, statement.item);
    return facts;
  }
  const bool by_key = add_planned_keys(request, table, facts);
  if (statement.where) add_names(facts, expressions::top_level_attributes(expressions::condition_paths(*statement.where)));
  if (statement.update) add_names(facts, statement.update->mentioned_attributes());
  std::vector<std::string> selected;
  for (const partiql::SelectedPath& path : statement.paths) selected.push_back(path.path.attribute());
  add_names(facts, selected);
  if (statement.kind == partiql::StatementKind::kSelect) {
    facts.full_table_scan = !by_key;
    facts.select = statement.paths.empty() ? "ALL_ATTRIBUTES" : "SPECIFIC_ATTRIBUTES";
  } else if (statement.kind != partiql::StatementKind::kExists) {
    facts.return_values = returning_name(statement.returning);
  }
  return facts;
}

Facts batch_facts(const api::BatchRequest& request, size_t group, const api::FindTable& tables) {
  const api::BatchRequest::Group& parts = request.groups[group];
  Facts all;
  std::vector<std::string> names;
  for (size_t i = parts.first; i < parts.end; ++i) {
    const api::Request& part = *request.parts[i];
    const model::Table* table = tables(part.table_name);
    // All keys of a table have the same projection.
    Facts facts = single_item_facts(part, table, i == parts.first);
    std::ranges::move(facts.partition_keys[0], std::back_inserter(all.partition_keys[0]));
    std::ranges::move(facts.attributes, std::back_inserter(names));
    all.select = facts.select;
  }
  remove_repeats(all.partition_keys[0]);
  add_names(all, names);
  all.return_consumed_capacity = capacity_name(request.capacity);
  return all;
}

}  // namespace stator::access
