// PutItem. Pure.
#include "api/operations/items/put_item.h"

#include "api/item_reader.h"
#include "api/item_rules.h"
#include "api/operations/items/index_changes.h"
#include "api/shapes/item_shapes.h"
#include "model/limits.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"TableName", &kTableArn, kRequired},
    {"Item", &kPutItemInputAttributeMap, kRequired},
    {"Expected", &kExpectedAttributeMap},
    {"ReturnValues", &kReturnValue},
    {"ReturnConsumedCapacity", &kReturnConsumedCapacity},
    {"ReturnItemCollectionMetrics", &kReturnItemCollectionMetrics},
    {"ConditionalOperator", &kConditionalOperator},
    {"ConditionExpression", &kConditionExpression},
    {"ExpressionAttributeNames", &kExpressionAttributeNameMap},
    {"ExpressionAttributeValues", &kExpressionAttributeValueMap},
    {"ReturnValuesOnConditionCheckFailure", &kReturnValuesOnConditionCheckFailure},
};
constexpr Shape kInput = structure_of("PutItemInput", kMembers);

// Whether the item and its entries in local indexes keep the limit of an item.
bool fits_with_entries(const model::Table& table, const PutItemRequest& put) {
  // An entry is no larger than its item.
  if (uint64_t{put.size_bytes} * (1 + table.local_indexes.size()) <= model::kItemSizeMax) return true;
  ItemChange change{{}, put.item, put.size_bytes, nullptr, {}};
  return put.size_bytes + add_index_changes(table, change) <= model::kItemSizeMax;
}

}  // namespace

constinit const PutItem kPutItem;

const Shape& PutItem::input() const { return kInput; }

Result<void> read_put_item(const json::Value& item, PutItemRequest& request) {
  auto read = read_item(item);
  if (!read) return Failure(std::move(read).error());
  const auto size = check_item(*read);
  request.item = std::make_shared<const model::Item>(std::move(read).value());
  if (!size) return Failure(size.error());
  request.size_bytes = *size;
  return {};
}

Result<std::shared_ptr<Request>> PutItem::read_write(const json::Value& body) const {
  auto request = std::make_shared<PutItemRequest>();
  if (auto done = read_table_name(body, *request); !done) return Failure(done.error());
  // Most puts have only the two required members, and looking for each of the others costs as much as reading a small item.
  if (json::object_of(body).size() == 2) {
    if (auto done = read_put_item(*json::member(body, "Item"), *request); !done) return Failure(done.error());
    return std::shared_ptr<Request>(std::move(request));
  }
  if (auto done = check_write_parameters(body); !done) return Failure(done.error());
  // The item's contents, ReturnValues, the item's size, then the conditions: measured (dynalite's tests).
  const auto stored = read_put_item(*json::member(body, "Item"), *request);
  if (!stored && request->item == nullptr) return Failure(stored.error());
  if (auto done = read_return_values(body, true, *request); !done) return Failure(done.error());
  if (!stored) return Failure(stored.error());
  if (auto done = read_expected_condition(body, *request); !done) return Failure(done.error());
  expressions::Substitutions substitutions;
  if (auto done = read_substitutions(body, substitutions); !done) return Failure(done.error());
  if (auto done = read_condition(body, substitutions, *request); !done) return Failure(done.error());
  if (auto used = substitutions.check_all_used(); !used) return expression_error(used.error());
  return std::shared_ptr<Request>(std::move(request));
}

Result<std::string> PutItem::key(const model::Table& table, const Request& request) const {
  const auto& put = static_cast<const PutItemRequest&>(request);
  auto key = model::item_key(table.key, *put.item);
  if (!key) return put.in_batch ? key_error(key.error()) : item_key_error(key.error());
  if (auto done = check_against(table, put); !done) return Failure(done.error());
  return std::move(key).value();
}

Result<void> PutItem::check_against(const model::Table& table, const WriteRequest& request) const {
  const auto& put = static_cast<const PutItemRequest&>(request);
  if (auto done = check_put_index_keys(table, *put.item); !done) return Failure(done.error());
  if (put.in_batch && !fits_with_entries(table, put))
    return validation_error(std::string(item_too_large()));  // before any other part is written
  return check_condition_paths(table, put);
}

Evaluation PutItem::change(const model::Table&, const Request& request, std::string key,
                           StoredItemPtr old) const {
  const auto& put = static_cast<const PutItemRequest&>(request);
  Effects effects;
  effects.answer = write_answer_of(old, put.size_bytes,
                                   put.return_values == ReturnValues::kAllOld ? item_of(old) : nullptr);
  effects.items.push_back(ItemChange{std::move(key), put.item, put.size_bytes, std::move(old), {}});
  return effects;
}

}  // namespace stator::api
