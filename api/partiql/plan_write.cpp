// INSERT, UPDATE and DELETE to a write of one item. What the WHERE says beside the key is the write's condition; the key's own
// equalities stay in it, since they hold of the item that is there and of none that is not. Pure.
#include <algorithm>

#include "api/expressions/binder.h"
#include "api/item_rules.h"
#include "api/operations/items/condition_check.h"
#include "api/operations/items/delete_item.h"
#include "api/operations/items/put_item.h"
#include "api/operations/items/update_item.h"
#include "api/partiql/key_reads.h"
#include "api/partiql/nodes.h"
#include "api/partiql/plan.h"

namespace stator::partiql {
namespace {

using api::validation_error;
using expressions::ConditionNode;
using expressions::Function;

// attribute_exists(KEY), or that it does not.
ConditionNode key_exists(const model::Table& table, bool exists) {
  const std::string& name = table.key.partition_key.name;
  expressions::PathOperand path;
  path.segments.push_back({expressions::PathSegment::Kind::kQuoted, name});
  path.path = expressions::DocumentPath(name);
  expressions::FunctionOperand function;
  function.function = exists ? Function::kAttributeExists : Function::kAttributeNotExists;
  function.name = exists ? "attribute_exists" : "attribute_not_exists";
  function.arguments.push_back(expressions::Operand{std::move(path)});
  return function_condition(expressions::Operand{std::move(function)});
}

struct Key {
  model::Item item;
  bool whole = true;  // the WHERE says nothing else
};

// The equalities that hold whatever else does.
api::Result<void> read_key(const ConditionNode& node, const model::Table& table, Key& key) {
  if (node.kind == ConditionNode::Kind::kAnd) {
    for (const ConditionNode& child : node.children) {
      if (auto done = read_key(child, table, key); !done) return done;
    }
    return {};
  }
  const Equality equality = equality_of(node);
  if (equality.attribute == nullptr || !table.key.is_key(*equality.attribute)) {
    key.whole = false;
    return {};
  }
  const model::AttributeValue* known = key.item.find(*equality.attribute);
  if (known != nullptr && !(*known == *equality.value))
    return validation_error("Multiple conditions on same key " + *equality.attribute +
                            ". Only single item Update/Insert/Delete are supported");
  key.item.set(*equality.attribute, *equality.value);
  return {};
}

api::Result<void> check_key(const model::Table& table, const model::Item& key, std::string_view missing) {
  const auto check = [&](const model::KeyAttribute& attribute) -> api::Result<void> {
    const model::AttributeValue* value = key.find(attribute.name);
    if (value == nullptr) return validation_error(std::string(missing));
    if (!value->is(attribute.type)) return wrong_key_type(attribute.name);
    return {};
  };
  if (auto done = check(table.key.partition_key); !done) return done;
  return table.key.sort_key ? check(*table.key.sort_key) : api::Result<void>();
}

api::Result<Key> key_of_where(const Statement& statement, const model::Table& table) {
  Key key;
  if (statement.where) {
    if (auto done = read_key(*statement.where, table, key); !done) return api::Failure(done.error());
  }
  constexpr std::string_view kPartial = "Where clause does not contain a mandatory equality on all key attributes";
  if (auto done = check_key(table, key.item, kPartial); !done) return api::Failure(done.error());
  for (const std::string& attribute : expressions::nested_attributes(expressions::condition_paths(*statement.where))) {
    if (table.key.is_key(attribute))
      return validation_error("Key attributes must be scalars; list random access '[]' and map lookup '.' are not allowed: Key " +
                              attribute);
  }
  return key;
}

api::ReturnValues return_values(Returning returning) {
  switch (returning) {
    case Returning::kNothing:
      return api::ReturnValues::kNone;
    case Returning::kAllOld:
    case Returning::kModifiedOld:
      return api::ReturnValues::kAllOld;
    case Returning::kAllNew:
    case Returning::kModifiedNew:
      return api::ReturnValues::kAllNew;
  }
  return api::ReturnValues::kNone;
}

api::Result<api::RequestPtr> plan_insert(const StatementPtr& request, const model::Table& table) {
  const model::Item& item = request->statement.item;
  for (const auto* key : {&table.key.partition_key, table.key.sort_key ? &*table.key.sort_key : nullptr}) {
    if (key != nullptr && !item.contains(key->name))
      return validation_error("Key attribute should be present in the item: Key " + key->name);
  }
  if (auto done = check_key(table, item, ""); !done) return api::Failure(done.error());
  const auto size = api::check_item(item);
  if (!size) return api::Failure(size.error());
  auto put = planned_request<api::PutItemRequest>(request, api::kPutItem, table);
  put->item = {request, &item};
  put->size_bytes = *size;
  put->condition = condition(std::make_shared<const ConditionNode>(key_exists(table, false)));
  return api::RequestPtr(std::move(put));
}

api::Result<api::RequestPtr> plan_update(const StatementPtr& request, const model::Table& table) {
  const Statement& statement = request->statement;
  auto key = key_of_where(statement, table);
  if (!key) return api::Failure(std::move(key).error());
  auto update = planned_request<api::UpdateItemRequest>(request, api::kUpdateItem, table);
  update->key = std::move(key->item);
  update->update = statement.update;
  update->return_values = return_values(statement.returning);
  update->return_old_on_failure = request->return_old_on_failure;
  update->condition = condition(key->whole ? std::make_shared<const ConditionNode>(key_exists(table, true)) : statement.where);
  return api::RequestPtr(std::move(update));
}

api::Result<api::RequestPtr> plan_delete(const StatementPtr& request, const model::Table& table) {
  const Statement& statement = request->statement;
  auto key = key_of_where(statement, table);
  if (!key) return api::Failure(std::move(key).error());
  auto erase = planned_request<api::DeleteItemRequest>(request, api::kDeleteItem, table);
  erase->key = std::move(key->item);
  erase->return_values = return_values(statement.returning);
  erase->return_old_on_failure = request->return_old_on_failure;
  if (!key->whole) {
    auto either = std::make_shared<ConditionNode>();
    either->kind = ConditionNode::Kind::kOr;
    either->children.push_back(key_exists(table, false));
    either->children.push_back(*statement.where);
    erase->condition = condition(std::move(either));
  }
  return api::RequestPtr(std::move(erase));
}

// Its WHERE holds of the item that is there, and of none that is not. One that names the key alone has no condition.
api::Result<api::RequestPtr> plan_exists(const StatementPtr& request, const model::Table& table) {
  const Statement& statement = request->statement;
  auto key = key_of_where(statement, table);
  if (!key) return api::Failure(std::move(key).error());
  auto check = planned_request<api::ConditionCheckRequest>(request, api::kConditionCheck, table);
  check->key = std::move(key->item);
  if (!key->whole) check->condition = condition(statement.where);
  return api::RequestPtr(std::move(check));
}

}  // namespace

api::Failure wrong_key_type(const std::string& attribute) {
  return validation_error("Key attribute's data type should match its data type in table's schema: Key " + attribute);
}

api::Result<api::RequestPtr> plan_write(const StatementPtr& request, const model::Table& table) {
  switch (request->statement.kind) {
    case StatementKind::kInsert:
      return plan_insert(request, table);
    case StatementKind::kUpdate:
      return plan_update(request, table);
    case StatementKind::kDelete:
      return plan_delete(request, table);
    case StatementKind::kExists:
      return plan_exists(request, table);
    case StatementKind::kSelect:
      break;
  }
  return api::internal_error("a SELECT is no write");
}

api::Result<api::StatementRun> plan(const StatementPtr& request, const model::Table& table) {
  if (request->statement.kind == StatementKind::kSelect) return plan_select(request, table);
  auto write = plan_write(request, table);
  if (!write) return api::Failure(std::move(write).error());
  api::StatementRun run;
  run.steps.push_back(std::move(write).value());
  return run;
}

}  // namespace stator::partiql
