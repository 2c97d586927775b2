// UpdateItem. Pure.
#include "api/operations/items/update_item.h"

#include "api/item_reader.h"
#include "api/item_rules.h"
#include "api/operations/items/index_changes.h"
#include "api/operations/items/legacy_parameters.h"
#include "api/operations/items/legacy_updates.h"
#include "api/shapes/item_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"TableName", &kTableArn, kRequired},
    {"Key", &kKey, kRequired},
    {"AttributeUpdates", &kAttributeUpdates},
    {"Expected", &kExpectedAttributeMap},
    {"ConditionalOperator", &kConditionalOperator},
    {"ReturnValues", &kReturnValue},
    {"ReturnConsumedCapacity", &kReturnConsumedCapacity},
    {"ReturnItemCollectionMetrics", &kReturnItemCollectionMetrics},
    {"UpdateExpression", &kUpdateExpression},
    {"ConditionExpression", &kConditionExpression},
    {"ExpressionAttributeNames", &kExpressionAttributeNameMap},
    {"ExpressionAttributeValues", &kExpressionAttributeValueMap},
    {"ReturnValuesOnConditionCheckFailure", &kReturnValuesOnConditionCheckFailure},
};
constexpr Shape kInput = structure_of("UpdateItemInput", kMembers);

constexpr std::string_view kUpdatedItemTooLarge =
    "Item size to update has exceeded the maximum allowed size";

// What ReturnValues asks for besides ALL_NEW; null where there is nothing to return.
std::shared_ptr<const model::Item> old_or_fragments(const UpdateItemRequest& request,
                                                    const StoredItemPtr& old,
                                                    const model::Item& new_item) {
  model::Item fragment;
  switch (request.return_values) {
    case ReturnValues::kNone:
    case ReturnValues::kAllNew:
      return nullptr;
    case ReturnValues::kAllOld:
      return item_of(old);
    case ReturnValues::kUpdatedOld:
      if (old && request.update) fragment = request.update->touched(old->item);
      break;
    case ReturnValues::kUpdatedNew:
      if (request.update) fragment = request.update->touched(new_item);
      break;
  }
  return fragment.empty() ? nullptr : std::make_shared<const model::Item>(std::move(fragment));
}

}  // namespace

constinit const UpdateItem kUpdateItem;

std::string_view UpdateItem::item_too_large() const { return kUpdatedItemTooLarge; }

const Shape& UpdateItem::input() const { return kInput; }

Result<std::shared_ptr<Request>> UpdateItem::read_write(const json::Value& body) const {
  auto request = std::make_shared<UpdateItemRequest>();
  if (auto done = read_table_name(body, *request); !done) return Failure(done.error());
  if (auto done = check_parameter_mix(body, {"AttributeUpdates", "Expected", "ConditionalOperator"},
                                      {"UpdateExpression", "ConditionExpression"});
      !done)
    return Failure(done.error());
  if (auto done = check_parameter_usage(body, {"UpdateExpression", "ConditionExpression"},
                                        {"UpdateExpression", "ConditionExpression"});
      !done)
    return Failure(done.error());
  auto key = read_key(*json::member(body, "Key"));
  if (!key) return Failure(std::move(key).error());
  request->key = std::move(key).value();
  auto updates = read_attribute_updates(body);
  if (!updates) return Failure(std::move(updates).error());
  request->update = std::move(updates).value();
  if (auto done = read_expected_condition(body, *request); !done) return Failure(done.error());
  if (auto done = read_return_values(body, false, *request); !done) return Failure(done.error());
  expressions::Substitutions substitutions;
  if (auto done = read_substitutions(body, substitutions); !done) return Failure(done.error());
  if (auto done = read_condition(body, substitutions, *request); !done) return Failure(done.error());
  if (const auto text = read_text(body, "UpdateExpression")) {
    auto update = expressions::parse_update(*text, substitutions);
    if (!update) return expression_error(std::move(update).error());
    request->update = std::move(update).value();
  }
  if (auto used = substitutions.check_all_used(); !used) return expression_error(used.error());
  return std::shared_ptr<Request>(std::move(request));
}

Result<std::string> UpdateItem::key(const model::Table& table, const Request& request) const {
  const auto& update = static_cast<const UpdateItemRequest&>(request);
  auto key = model::key_of_key_map(table.key, update.key);
  if (!key) return key_error(key.error());
  if (auto done = check_against(table, update); !done) return Failure(done.error());
  return std::move(key).value();
}

Result<void> UpdateItem::check_against(const model::Table& table, const WriteRequest& request) const {
  const auto& update = static_cast<const UpdateItemRequest&>(request);
  if (update.update) {
    for (const std::string& attribute : update.update->attributes()) {
      if (table.key.is_key(attribute))
        return invalid_parameters("Cannot update attribute " + attribute +
                                  ". This attribute is part of the key");
    }
    if (auto done = check_update_literals(table, *update.update); !done) return Failure(done.error());
    if (auto done = check_key_paths(table, update.update->nested_attributes()); !done)
      return Failure(done.error());
  }
  return check_condition_paths(table, update);
}

Evaluation UpdateItem::change(const model::Table& table, const Request& request, std::string key,
                              StoredItemPtr old) const {
  const auto& update = static_cast<const UpdateItemRequest&>(request);
  // Nothing to do: no Attributes, one unit. Paths are not looked at, not even those below what is not there (ScyllaDB's
  // test_update_expression.py, which runs against the service too). Logged all the same, as a deletion of nothing is (DeleteItem).
  if (!old && update.update && update.update->only_removes()) {
    Effects effects;
    effects.answer = write_answer_of(old, 0, nullptr);
    effects.items.push_back(ItemChange{std::move(key), nullptr, 0, nullptr, {}});
    return effects;
  }
  const model::Item& base = old ? old->item : update.key;
  model::Item item;
  if (update.update) {
    auto applied = update.update->apply(base);
    if (!applied) return expression_error(std::move(applied).error()).error;
    item = std::move(applied).value();
  } else {
    item = base;
  }
  const model::Item* before = old ? &old->item : nullptr;
  if (auto done = check_updated_index_keys(table, before, item); !done) return done.error();
  const auto size = check_item(item, before, kUpdatedItemTooLarge);
  if (!size) return size.error();
  // The fragments are cut out of it, so it is moved away last.
  auto attributes = old_or_fragments(update, old, item);
  const auto new_item = std::make_shared<const model::Item>(std::move(item));
  if (update.return_values == ReturnValues::kAllNew) attributes = new_item;
  Effects effects;
  effects.answer = write_answer_of(old, *size, std::move(attributes));
  effects.items.push_back(ItemChange{std::move(key), new_item, *size, std::move(old), {}});
  return effects;
}

}  // namespace stator::api
