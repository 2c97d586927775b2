// Items of restored tables.
#include "api/internal/restore_item.h"

#include "api/internal/shapes.h"
#include "api/operations/items/delete_item.h"
#include "api/operations/items/index_changes.h"
#include "api/operations/items/put_item.h"
#include "api/operations/shared/common.h"
#include "api/shapes/item_shapes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

constexpr Member kRestoreItemMembers[] = {
    {"Table", &kText, kRequired},
    {"Attempt", &kNumber, kRequired},
    {"Item", &shapes::kPutItemInputAttributeMap},
    {"Key", &shapes::kKey},
    {"Stamp", &kNumber},
    {"Index", &kNumber},
};
constexpr Shape kRestoreItemInput = structure_of("RestoreItemInput", kRestoreItemMembers);

struct RestoreItemRequest : Request {
  RequestPtr write;  // a PutItem or DeleteItem
  uint32_t attempt = 0;
};

const RestoreItemRequest& as_restore_item(const Request& request) { return static_cast<const RestoreItemRequest&>(request); }
const ItemOperation& operation_of(const Request& write) { return static_cast<const ItemOperation&>(*write.operation); }

}  // namespace

constinit const RestoreItem kRestoreItem;

const Shape& RestoreItem::input() const { return kRestoreItemInput; }

std::string RestoreItem::body(std::string_view table, uint32_t attempt, std::string_view line) {
  std::string text;
  text.reserve(line.size() + table.size() + 40);
  json::Writer(text).begin_object().key("Table").string(table).key("Attempt").integer(attempt);
  text += ',';
  text += line.substr(1);
  return text;
}

Result<std::shared_ptr<Request>> RestoreItem::read(const json::Value& body) const {
  auto request = std::make_shared<RestoreItemRequest>();
  request->table_name = request->table_given = *read_text(body, "Table");
  request->attempt = static_cast<uint32_t>(*read_integer(body, "Attempt"));
  if (const auto item = json::member(body, "Item")) {
    auto put = std::make_shared<PutItemRequest>();
    put->operation = &kPutItem;
    if (auto done = read_put_item(*item, *put); !done) return Failure(std::move(done).error());
    put->table_name = request->table_name;
    request->write = std::move(put);
  } else if (const auto key = json::member(body, "Key")) {
    auto erase = std::make_shared<DeleteItemRequest>();
    erase->operation = &kDeleteItem;
    auto read = read_key(*key);
    if (!read) return Failure(std::move(read).error());
    erase->key = std::move(read).value();
    erase->table_name = request->table_name;
    request->write = std::move(erase);
  } else {
    return validation_error("A line of a backup has neither an item nor a key");
  }
  return std::shared_ptr<Request>(std::move(request));
}

Result<std::string> RestoreItem::archived_key(const model::Table& table, const Request& request) {
  const Request& write = *as_restore_item(request).write;
  if (write.operation != &kPutItem) return operation_of(write).key(table, write);
  auto key = model::item_key(table.key, *static_cast<const PutItemRequest&>(write).item);
  if (!key) return item_key_error(key.error());
  return std::move(key).value();
}

Result<std::string> RestoreItem::key(const model::Table& table, const Request& request) const {
  const Request& write = *as_restore_item(request).write;
  return table.restore && table.restore->imports() ? operation_of(write).key(table, write) : archived_key(table, request);
}

Evaluation RestoreItem::evaluate(const model::Table& table, const ItemView& items, const Request& request,
                                 model::Stamp stamp) const {
  if (!table.restore || table.restore->attempt != as_restore_item(request).attempt)
    return service_unavailable("The table is being filled by another attempt", 50).error;
  const Request& write = *as_restore_item(request).write;
  if (table.restore->imports() || write.operation != &kPutItem) return operation_of(write).evaluate(table, items, write, stamp);
  auto key = archived_key(table, request);
  if (!key) return std::move(key).error();
  auto old = items.get(*key);
  if (!old) return std::move(old).error();
  const auto& put = static_cast<const PutItemRequest&>(write);
  Effects effects;
  effects.answer = write_answer_of(*old, put.size_bytes, nullptr);
  effects.items.push_back(ItemChange{std::move(*key), put.item, put.size_bytes, std::move(*old), {}});
  add_index_changes(table, effects.items.back());
  return effects;
}

void RestoreItem::write_answer(const Request&, const Answer&, json::Writer&) const {
  STATOR_ASSERT(false, "no client hears of it");
}

}  // namespace stator::api
