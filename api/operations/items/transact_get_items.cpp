// TransactGetItems. Pure.
#include "api/operations/items/transact_get_items.h"

#include "api/expanded_names.h"
#include "api/item_reader.h"
#include "api/operations/items/get_item.h"
#include "api/shapes/transaction_shapes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kTransactGetItemsMembers[] = {
    {"TransactItems", &kTransactGetItemList, kRequired},
    {"ReturnConsumedCapacity", &kReturnConsumedCapacity},
};
constexpr Shape kTransactGetItemsInput = structure_of("TransactGetItemsInput", kTransactGetItemsMembers);

Result<RequestPtr> read_get(const json::Value& body) {
  auto part = std::make_shared<GetItemRequest>();
  part->operation = &kGetItem;
  part->consistent = true;
  if (auto done = read_table_name(body, *part); !done) return Failure(done.error());
  expressions::Substitutions substitutions;
  if (auto done = read_names(body, substitutions); !done) return Failure(done.error());
  if (const auto text = read_text(body, "ProjectionExpression")) {
    auto projection = expressions::parse_projection(*text, substitutions);
    if (!projection) return expression_error(std::move(projection).error());
    part->projection = std::move(projection).value();
    if (auto used = substitutions.check_all_used(); !used) return expression_error(used.error());
  }
  auto key = read_item(*json::member(body, "Key"));
  if (!key) return Failure(std::move(key).error());
  part->key = std::move(key).value();
  return RequestPtr(std::move(part));
}

}  // namespace

constinit const TransactGetItems kTransactGetItems;

const Shape& TransactGetItems::input() const { return kTransactGetItemsInput; }

Result<std::shared_ptr<Request>> TransactGetItems::read(const json::Value& body) const {
  auto request = std::make_shared<TransactionRequest>();
  request->capacity = read_return_consumed_capacity(body);
  ExpandedNames names;
  for (const auto action : json::array_of(*json::member(body, "TransactItems"))) {
    if (auto done = names.add(*json::member(action, "Get")); !done) return Failure(done.error());
    auto part = read_get(*json::member(action, "Get"));
    if (!part) return Failure(std::move(part).error());
    request->parts.push_back(std::move(part).value());
  }
  return std::shared_ptr<Request>(std::move(request));
}

void TransactGetItems::write_answer(const Request& request, const Answer& answer, json::Writer& out) const {
  const auto* parts = std::get_if<BatchAnswer>(&answer);
  STATOR_ASSERT(parts != nullptr, "transactions give batch answers");
  out.begin_object().key("Responses").begin_array();
  for (const auto& part : parts->parts) {
    const ItemAnswer& found = std::get<ItemAnswer>(part);
    out.begin_object();
    // One that has none of the attributes asked for is left out, unlike in GetItem's answer (measured).
    if (found.item && !found.item->empty()) out.key("Item").item(*found.item);
    out.end_object();
  }
  out.end_array();
  const auto& typed = static_cast<const TransactionRequest&>(request);
  write_transaction_capacities(typed.capacity, typed.parts, *parts, out);
  out.end_object();
}

}  // namespace stator::api
