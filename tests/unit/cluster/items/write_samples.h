// A sample of each kind of write, for write_rules_test.cpp. All are about one item, in a table with a local index, a global
// index, a stream and a time to live.
#pragma once

#include "api/internal/bulk_window.h"
#include "api/internal/expire_item.h"
#include "api/internal/index_writes.h"
#include "api/internal/journal_operations.h"
#include "api/internal/load_rows.h"
#include "api/internal/region_writes.h"
#include "cluster/regions/journal_messages.h"
#include "cluster/transactions/transaction.h"
#include "model/expiry.h"
#include "model/item_codec.h"
#include "model/item_record.h"
#include "model/size.h"
#include "tests/unit/cluster/regions/region_testing.h"

namespace stator::cluster::write_samples {

inline constexpr uint32_t kExpiredAt = kNow / cluster::kSecond - 60;
inline constexpr model::TableId kJournalId{8};
// The old item fits into an item collection of this size, and the new one does not.
inline constexpr uint64_t kSmallCollectionBytes = 800;

inline model::Table table() {
  model::Table table = test_table();
  const model::KeyAttribute indexed{"v", model::AttributeType::kS};
  table.key.sort_key = {"s", model::AttributeType::kS};
  table.attribute_definitions = {table.key.partition_key, *table.key.sort_key, indexed};
  table.local_indexes = {{1, "Local", indexed, {}}};
  model::GlobalIndex& global = table.global_indexes.emplace_back();
  global.number = 2;
  global.id = model::TableId(9);
  global.name = "Global";
  global.partition_key = {indexed};
  table.next_index_number = 3;
  table.streams = {{model::Stamp{kNow}, model::StreamView::kNewAndOldImages, {}}};
  table.time_to_live = {"t", true, {}};
  return table;
}

inline std::string key(const std::string& name = "a") {
  return *model::item_key(table().key, {{"k", model::AttributeValue::s(name)}, {"s", model::AttributeValue::s("1")}});
}
inline std::string key_fields() { return R"("TableName":"Tab","Key":{"k":{"S":"a"},"s":{"S":"1"}})"; }
inline std::string item_field(const std::string& value, uint32_t expiry) {
  return R"("Item":{"k":{"S":"a"},"s":{"S":"1"},"v":{"S":")" + value + R"("},"t":{"N":")" + std::to_string(expiry) + R"("}})";
}
inline std::string new_value() { return std::string(kSmallCollectionBytes, 'n'); }
inline std::string new_item_field() { return item_field(new_value(), kExpiredAt + 3600); }
inline std::string put_body() { return R"({"TableName":"Tab",)" + new_item_field() + "}"; }
inline std::shared_ptr<const model::Item> new_item() {
  return static_cast<const api::PutItemRequest&>(*request_of("PutItem", put_body())).item;
}
inline uint32_t new_item_bytes() { return static_cast<uint32_t>(model::size_bytes(*new_item())); }

inline Command on_item(api::RequestPtr request, std::optional<RequestId> id = std::nullopt) {
  return {0, item_action(std::move(request), key()), id};
}
inline Command of_row(model::RowWrite row) { return {0, action::UpkeepRows{{std::move(row)}}}; }
inline Command of_change(PartitionChange change) { return {0, change_action(std::move(change))}; }

inline Command old_item() {
  return on_item(request_of("PutItem", R"({"TableName":"Tab",)" + item_field("old", kExpiredAt) + "}"));
}
inline Command put_item() { return on_item(request_of("PutItem", put_body()), request_id(1)); }
inline Command delete_item() { return on_item(request_of("DeleteItem", "{" + key_fields() + "}"), request_id(1)); }
inline Command update_item() {
  const std::string update = R"("UpdateExpression":"SET v = :v REMOVE t","ExpressionAttributeValues":{":v":{"S":")" + new_value();
  return on_item(request_of("UpdateItem", "{" + key_fields() + "," + update + R"("}}})"), request_id(1));
}

inline Command index_entry() {
  auto request = std::make_shared<api::IndexWriteRequest>();
  request->operation = &api::kIndexWrite;
  request->key = key();
  request->version = {1000, 0};
  return on_item(request);
}

inline Command expiry() {
  auto request = std::make_shared<api::ExpireItemRequest>();
  request->operation = &api::kExpireItem;
  request->key = key();
  request->seconds = kExpiredAt;
  request->expiry = model::encode_expiry_key(kExpiredAt, key());
  return on_item(request);
}

inline Command replicated() {
  auto request = std::make_shared<api::RegionWriteRequest>();
  request->operation = &api::kRegionWrite;
  request->epoch = kTestEpoch;
  request->sender = 1;
  request->key = key();
  request->version = {model::Stamp{kNow + cluster::kSecond}, 1};
  request->item = new_item();
  request->size_bytes = new_item_bytes();
  return on_item(request);
}

template <api::JournalRequest::Kind kKind>
Command journal() {
  JournalEntry entry;
  entry.key = key();
  entry.origin = 1;
  entry.record = model::encode_item_record(key(), {}, *new_item());
  auto request = api::new_journal_request(kKind, "Tab", kJournalId);
  request->key = key();
  request->number = kNow + cluster::kSecond;
  request->bytes = encode_journal_entry(entry);
  request->write = request_of("PutItem", put_body());
  request->rows = {{model::RowKind::kJournal, std::string(8, '\0'), "state"}};
  return on_item(request);
}

inline constexpr TransactionId kOwnAttempt{1};
inline constexpr TransactionId kOtherAttempt{2};

// A lock as the step kLock leaves it.
inline Command lock_row(const std::string& locked, const TransactionId& attempt) {
  Lock lock{attempt, attempt, {kNow}, {kNow}, "Tab", key(), LockedChange::kPut, {}, new_item_bytes()};
  model::append_item_payload(lock.item, *new_item());
  return of_row({model::RowKind::kLock, locked, encode_lock(locked, lock)});
}

template <api::TransactionPhase kPhase>
Command step() {
  const api::TransactionNames names{kOwnAttempt, kOwnAttempt, kOwnAttempt, {kNow}, "Tab", key()};
  auto request = api::new_step(kPhase, std::make_shared<const api::TransactionNames>(names), {{"Tab", key(), {kNow}}});
  if (request->has_clients_parts()) {
    request->handles_conflicts = true;
    request->locks.clear();
    request->parts = {request->reads() ? request_of("GetItem", "{" + key_fields() + "}") : request_of("PutItem", put_body())};
  }
  return {0, step_action(request, rows_of_step(*request, {key()}))};
}

inline Command load() {
  api::LoadBatch batch;
  batch.add({key(), new_item()});
  return {0, load_action(batch.take("Tab", table().id), {})};
}

inline Command bulk_put() {
  auto request = std::make_shared<api::BulkWindowRequest>();
  request->operation = &api::kBulkWindow;
  request->window = {model::Stamp{kNow}, 1};
  api::json::Parser parser;
  request->lines = {std::make_shared<api::BulkLine>(api::read_bulk_line(0, "{" + new_item_field() + "}", table().key, parser))};
  return {0, bulk_action(request)};
}

inline Command upkeep() { return of_row({model::RowKind::kTtl, model::encode_expiry_key(kExpiredAt, key()), ""}); }
inline Command recount() { return of_change(CountFix{}); }

}  // namespace stator::cluster::write_samples
