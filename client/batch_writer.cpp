// Requests of BatchWriteItem, and the unprocessed items in their answers.
#include "client/batch_writer.h"

#include <algorithm>
#include <set>

#include "api/json.h"

namespace stator::client {
namespace {

std::string item_as_json(const model::Item& item) {
  std::string out;
  api::json::Writer(out).item(item);
  return out;
}

bool may_list_unprocessed(const std::string& answer) {
  api::json::Parser parser;
  const auto body = parser.parse(answer);
  if (!body) return true;
  const auto tables = api::json::member(*body, "UnprocessedItems");
  if (!tables) return false;
  for (const auto table : api::json::object_of(*tables)) {
    if (api::json::array_of(table.value).size() != 0) return true;
  }
  return false;
}

}  // namespace

std::string BatchWriter::key_of(const model::Item& item) const {
  model::Item key;
  for (const imports::KeyColumn& column : keys_) key.set(column.name, *item.find(column.name));
  return item_as_json(key);
}

BatchWriter::Entry BatchWriter::entry_of(const imports::Record& record, std::string_view file) const {
  return {key_of(record.item), record.deletes ? std::string() : item_as_json(record.item), record.line, file};
}

std::string BatchWriter::request_body(std::span<const Entry> batch) const {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("RequestItems").begin_object().key(table_).begin_array();
  for (const Entry& entry : batch) {
    const bool deletes = entry.item.empty();
    out.begin_object().key(deletes ? "DeleteRequest" : "PutRequest").begin_object();
    out.key(deletes ? "Key" : "Item").raw(deletes ? entry.key : entry.item).end_object().end_object();
  }
  out.end_array().end_object().end_object();
  return body;
}

void BatchWriter::remove_processed(std::vector<Entry>& batch, const std::string& answer) {
  std::set<std::string> unprocessed;
  if (may_list_unprocessed(answer)) {
    imports::ReadOptions options;
    options.keys = keys_;
    const auto requests = imports::open_items(answer, imports::Format::kJson, options);
    if (!requests) return;
    for (imports::Record record;;) {
      const auto more = (*requests)->next(record);
      if (!more) return;  // then nothing counts as done, since any write may be repeated
      if (!*more) break;
      unprocessed.insert(key_of(record.item));
    }
    const auto listed = std::ranges::count_if(batch, [&](const Entry& entry) { return unprocessed.contains(entry.key); });
    if (static_cast<size_t>(listed) != unprocessed.size()) return;
  }
  std::erase_if(batch, [&](const Entry& entry) {
    if (unprocessed.contains(entry.key)) return false;
    ++(entry.item.empty() ? deleted_ : written_);
    return true;
  });
}

bool refuses_item(const ServiceError& error) {
  return error.type == "ValidationException" || error.type == "ItemCollectionSizeLimitExceededException";
}

bool BatchWriter::write(ClusterApi& client, std::vector<Entry> batch, const OnFailure& on_failure) {
  RetryPolicy retries = client.retry_policy();
  for (uint64_t done = written_ + deleted_;;) {
    const size_t sent = batch.size();
    const auto response = client.call("BatchWriteItem", request_body(batch));
    // Single writes show which entry is refused, and keep the order of entries with equal keys.
    if (!response && sent > 1 && refuses_item(response.error()))
      return std::ranges::all_of(batch, [&](const Entry& entry) { return write(client, {entry}, on_failure); });
    if (!response) return on_failure(batch.front(), response.error());
    remove_processed(batch, *response);
    if (batch.empty()) return true;
    if (batch.size() < sent) retries.reset();
    if (const uint64_t now = written_ + deleted_; std::exchange(done, now) != now) retries.extend();
    const ServiceError unprocessed{{}, "the table is throttled, or a transaction holds an item"};
    if (!retries.wait(ErrorKind::kRejected, unprocessed.message)) return on_failure(batch.front(), unprocessed);
  }
}

}  // namespace stator::client
