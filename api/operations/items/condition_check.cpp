// ConditionCheck. Pure.
#include "api/operations/items/condition_check.h"

#include "api/shapes/transaction_shapes.h"

namespace stator::api {

constinit const ConditionCheck kConditionCheck;

const Shape& ConditionCheck::input() const { return shapes::kConditionCheckShape; }

Result<std::shared_ptr<Request>> ConditionCheck::read_write(const json::Value&) const {
  return internal_error("A ConditionCheck is part of a transaction");  // which reads it (transact_write_items.cpp)
}

Result<std::string> ConditionCheck::key(const model::Table& table, const Request& request) const {
  const auto& check = static_cast<const ConditionCheckRequest&>(request);
  auto key = model::key_of_key_map(table.key, check.key);
  if (!key) return key_error(key.error());
  if (auto done = check_against(table, check); !done) return Failure(done.error());
  return std::move(key).value();
}

Evaluation ConditionCheck::change(const model::Table&, const Request&, std::string, StoredItemPtr old) const {
  return Answer(write_answer_of(old, 0, nullptr));
}

}  // namespace stator::api
