// Scan, BatchGetItem and BatchWriteItem, each of which may do only a part of what it was asked.
#include "cli/copy/item_pages.h"

#include <algorithm>

#include "api/item_reader.h"
#include "api/json_fields.h"
#include "api/shapes/item_shapes.h"
#include "api/validation.h"
#include "client/pager.h"
#include "os/retry.h"

namespace stator::cli {
namespace {

constexpr size_t kCopyPageItemsMax = 1000;              // a megabyte of tiny items would take many times that in memory
constexpr size_t kCopyLookupKeysMax = 100;              // the service's limit
constexpr size_t kCopyBatchBytesMax = 4 * 1024 * 1024;  // of JSON; the service's limit is 16 MB
constexpr double kUnitsOfLargestItem = 100;

// The fields of responses and records that hold items. api::read_item() requires that they have been validated.
constexpr api::Shape kCopiedItems = api::list_of("ItemList", api::shapes::kPutItemInputAttributeMap);
constexpr api::Shape kCopiedItemsByTable = api::map_of("BatchGetResponseMap", api::shapes::kAttributeName, kCopiedItems);
constexpr api::Member kFieldsWithItems[] = {{"Items", &kCopiedItems},
                                            {"Responses", &kCopiedItemsByTable},
                                            {"Keys", &api::shapes::kKey},
                                            {"NewImage", &api::shapes::kPutItemInputAttributeMap}};
constexpr api::Shape kObjectWithItems = api::structure_of("Response", kFieldsWithItems);

std::optional<api::json::Value> validated_items(const api::json::Value& object, std::string_view field) {
  return api::validate(kObjectWithItems, object) ? api::json::member(object, field) : std::nullopt;
}

// A server that does not report capacity is charged by the size of its response.
double consumed_read_units(const api::json::Value& response, size_t response_bytes) {
  constexpr double kBytesPerUnit = 4096;
  const auto of_tables = api::json::objects_field(response, "ConsumedCapacity");
  const auto consumed = of_tables.empty() ? api::json::member(response, "ConsumedCapacity") : of_tables.front();
  const auto field = consumed ? api::json::member(*consumed, "CapacityUnits") : std::nullopt;
  double units = 0;
  if (field && field->get_double().get(units) == simdjson::SUCCESS && units > 0) return units;
  return static_cast<double>(response_bytes) / kBytesPerUnit;
}

}  // namespace

size_t ReadPacer::items_per_request(double units_per_item, size_t most) const {
  if (!limits()) return most;
  // Every request costs a unit, so pages of small items can only grow if a request may cost more than that.
  const double units = std::max(rate_ / static_cast<double>(readers_), 2.0);
  return static_cast<size_t>(std::clamp(units / units_per_item, 1.0, static_cast<double>(most)));
}

void ReadPacer::pay(double units, Clock::time_point requested_at, const std::stop_token& stop) {
  if (!limits()) return;
  const auto time = std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(units / rate_));
  os::MutexLock lock(mutex_);
  const Clock::time_point until = paid_until_ = std::max(paid_until_, requested_at) + time;
  lock.unlock();
  os::sleep_for(until - Clock::now(), stop);
}

CopyResult<BatchWriter::Entry> ItemPages::entry_of(const CopyClient& client, const api::json::Value& item, bool deletes) const {
  auto read = api::read_item(item);
  if (!read) return client.failure({{}, "an item is not valid: " + read.error().message});
  for (const imports::KeyColumn& key : keys_) {
    if (read->find(key.name) == nullptr) return client.failure({{}, "an item lacks the key attribute " + key.name});
  }
  return batches_.entry_of({std::move(*read), 0, deletes});
}

CopyResult<BatchWriter::Entry> ItemPages::entry_of_change(const CopyClient& client, const api::json::Value& change,
                                                          bool deletes) const {
  const auto image = validated_items(change, deletes ? "Keys" : "NewImage");
  if (!image) return client.unreadable("a record");
  return entry_of(client, *image, deletes);
}

CopyResult<> ItemPages::scan(CopyClient& client, ReadPacer& pacer, Segment segment, const Visit& visit) const {
  Pager pager(client, "Scan", segment.from.after);
  double units_per_item = kUnitsOfLargestItem;
  for (SegmentProgress& position = segment.from; !position.finished && ReadPacer::Clock::now() < segment.until;) {
    std::string request;
    api::json::Writer out(request);
    out.raw(consistent_read_of(table_)).key("ReturnConsumedCapacity").string("TOTAL");
    out.key("Segment").integer(segment.index).key("TotalSegments").integer(segment.count);
    out.key("Limit").integer(std::min<uint64_t>(pacer.items_per_request(units_per_item, kCopyPageItemsMax), segment.items_max));
    const auto requested_at = ReadPacer::Clock::now();
    const auto body = pager.next(request);
    if (!body) return client.failure(body.error());
    const auto items = validated_items(*body, "Items");
    if (!items) return client.unreadable("a page");
    ItemPage page;
    for (const api::json::Value item : api::json::array_of(*items)) {
      auto entry = entry_of(client, item);
      if (!entry) return model::Failure(entry.error());
      page.push_back(std::move(*entry));
    }
    const double units = consumed_read_units(*body, client.last_response_bytes());
    if (!page.empty()) units_per_item = units / static_cast<double>(page.size());
    segment.items_max -= std::min<uint64_t>(page.size(), segment.items_max);
    position = {pager.position(), pager.done() || segment.items_max == 0};
    if (auto visited = visit(std::move(page), position); !visited) return visited;
    pacer.pay(units, requested_at, client.stop());
  }
  return {};
}

CopyResult<> ItemPages::get(CopyClient& client, ReadPacer& pacer, std::vector<std::string> keys,
                            const std::function<void(const BatchWriter::Entry&)>& visit) const {
  api::json::Parser parser;
  for (RetryPolicy retries = client.retry_policy(); !keys.empty();) {
    std::string request;
    api::json::Writer out(request);
    out.begin_object().key("RequestItems").begin_object().key(table_).begin_object().key("Keys").begin_array();
    const size_t sent = pacer.items_per_request(1, std::min(keys.size(), kCopyLookupKeysMax));
    for (size_t i = 0; i < sent; ++i, keys.pop_back()) out.raw(keys.back());
    out.end_array().key("ConsistentRead").boolean(true).end_object().end_object();
    out.key("ReturnConsumedCapacity").string("TOTAL").end_object();
    const auto requested_at = ReadPacer::Clock::now();
    const auto response = client.call("BatchGetItem", request);
    if (!response) return client.failure(response.error());
    const auto body = parser.parse(*response);
    const auto found = body ? validated_items(*body, "Responses") : std::nullopt;
    if (!found) return client.unreadable("a batch");
    for (const api::json::Value& item : api::json::objects_field(*found, table_)) {
      const auto entry = entry_of(client, item);
      if (!entry) return model::Failure(entry.error());
      visit(*entry);
    }
    pacer.pay(consumed_read_units(*body, response->size()), requested_at, client.stop());
    const auto tables = api::json::member(*body, "UnprocessedKeys");
    const auto own = tables ? api::json::member(*tables, table_) : std::nullopt;
    const auto unprocessed = own ? api::json::objects_field(*own, "Keys") : std::vector<api::json::Value>();
    for (const api::json::Value& key : unprocessed) keys.push_back(simdjson::minify(key));
    if (unprocessed.size() < sent) retries.reset();
    const ServiceError throttled{{}, "the table is throttled"};
    if (!unprocessed.empty() && !retries.wait(ErrorKind::kRejected, throttled.message)) return client.failure(throttled);
  }
  return {};
}

CopyResult<> ItemPages::write(CopyWorkers& writers, ItemPage page) {
  std::vector<ItemPage> batches;
  size_t bytes = 0;
  for (BatchWriter::Entry& entry : page) {
    if (batches.empty() || batches.back().size() == BatchWriter::kItemsMax || bytes >= kCopyBatchBytesMax) {
      batches.emplace_back();
      bytes = 0;
    }
    bytes += entry.item.size();
    batches.back().push_back(std::move(entry));
  }
  return writers.for_each(batches.size(),
                          [&](size_t i, CopyClients& clients) { return write_batch(clients.target, std::move(batches[i])); });
}

CopyResult<> ItemPages::write_batch(CopyClient& target, ItemPage batch) {
  CopyResult<> result;
  batches_.write(target, std::move(batch), [&](const BatchWriter::Entry& entry, const ServiceError& error) {
    result = refuses_item(error) ? model::Failure("the target refuses the item " + entry.key + ": " + error.message)
                                 : target.failure(error);
    return false;
  });
  return result;
}

}  // namespace stator::cli
