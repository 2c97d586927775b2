// Keys and records are in base64. Hashes have 63 bits, so that JSON's integers hold them.
#include "api/internal/replica_rows.h"

#include <algorithm>

#include "api/archive_view.h"
#include "api/change_view.h"
#include "api/internal/shapes.h"
#include "api/operations/shared/static_answer.h"
#include "api/record_codec.h"
#include "model/checksum.h"

namespace stator::api {
namespace {

constexpr int64_t kReplicaQueryKeysMax = 1024;
constexpr Member kReplicaKeyMembers[] = {{"Key", &kText}};
constexpr Shape kReplicaKey = structure_of("ReplicaKey", kReplicaKeyMembers);
constexpr Shape kReplicaKeys = list_of("ReplicaKeys", kReplicaKey, {.max = kReplicaQueryKeysMax});
constexpr Member kReplicaQueryMembers[] = {
    {"Table", &kText, kRequired}, {"Id", &kNumber},    {"From", &kText},        {"To", &kText},
    {"Detail", &kNumber},         {"First", &kNumber}, {"Keys", &kReplicaKeys}, {"Partition", &kNumber},
};
constexpr Shape kReplicaQueryInput = structure_of("ReplicaRowsInput", kReplicaQueryMembers);

// A page ends with the row that reaches one of these. They bound a reader's time, and the size of the answer.
constexpr size_t kReplicaPageRows = 8192;
constexpr size_t kReplicaPageReadBytes = 8 * 1024 * 1024;
constexpr size_t kReplicaPageKeyBytes = 512 * 1024;
// Little, because a repair must carry the records to another region before its floor moves.
constexpr size_t kReplicaPageRecordBytes = 256 * 1024;
constexpr uint64_t kReplicaHashMask = INT64_MAX;

struct ReplicaRowsRequest : StreamRequest {
  ReplicaQuery query;
};

void replica_query_fields(json::Fields& field, ReplicaQuery& query) {
  field("Table", query.table);
  field("Id", query.global_id);
  field.bytes("From", query.range.from);
  field.bytes("To", query.range.to);
  field.ranged("Detail", query.detail, ReplicaQuery::Detail::kHash, ReplicaQuery::Detail::kRecords);
  field.as<uint64_t>("First", query.first);
  field("Partition", query.partition);
  field.objects("Keys", query.keys, [](json::Fields& element, std::string& key) { element.bytes("Key", key); });
  field.require(std::ranges::is_sorted(query.keys), "Keys");
}

void replica_row_fields(json::Fields& field, ReplicaRow& row) {
  field.bytes("K", row.key);
  field("S", row.version.stamp);
  field("O", row.version.origin);
  field("H", row.hash);
  field.bytes("R", row.record, json::kOmitEmpty);
}

void replica_page_fields(json::Fields& field, ReplicaPage& page) {
  field.bytes("End", page.end);
  field("Floor", page.floor);
  field("Items", page.items);
  field("Hash", page.hash, json::kStrict);
  field.objects("Rows", page.rows, replica_row_fields);
}

// The header is left out, since it has numbers of the region's own log.
uint64_t hash_of_replica_row(std::string_view key, const model::ItemRecord& record) {
  if (record.header.kind != model::RecordKind::kItem) return 0;
  return (model::checksum_of({key, model::encode_item_record(key, {}, record.item)}) & kReplicaHashMask) | 1;
}

}  // namespace

constinit const ReplicaRows kReplicaRows;

std::string encode_replica_query(const ReplicaQuery& query) { return json::encode(query, replica_query_fields); }

std::optional<ReplicaQuery> decode_replica_query(std::string_view text) { return json::decode(text, replica_query_fields); }

std::optional<ReplicaPage> decode_replica_page(std::string_view text) { return json::decode(text, replica_page_fields); }

const Shape& ReplicaRows::input() const { return kReplicaQueryInput; }

Result<std::shared_ptr<Request>> ReplicaRows::read(const json::Value& body) const {
  auto query = json::read_fields(body, replica_query_fields);
  if (!query) return validation_error("The query for a replica's rows is malformed");
  auto request = std::make_shared<ReplicaRowsRequest>();
  request->table_name = request->table_given = query->table;
  request->query = std::move(*query);
  return std::shared_ptr<Request>(std::move(request));
}

model::PartitionId ReplicaRows::partition(const Request& request) const {
  return static_cast<const ReplicaRowsRequest&>(request).query.partition;
}

Result<Answer> ReplicaRows::evaluate(const model::Table&, const ChangeView& changes, const Request& request, model::Stamp) const {
  const ReplicaQuery& query = static_cast<const ReplicaRowsRequest&>(request).query;
  const ArchiveView* stored = changes.archive();
  if (stored == nullptr) return internal_error("The partition has no view of its rows");
  const model::KeyRange held = stored->position().range;
  if (!held.contains(query.range.from)) return service_unavailable("The partition has split", 50);
  const auto floor = stored->floor();
  if (!floor) return Failure(floor.error());

  const bool ends_early = query.range.to.empty() || (!held.to.empty() && held.to < query.range.to);
  ReplicaPage page{ends_early ? held.to : query.range.to, *floor, 0, 0, {}};
  const size_t weight = query.first ? 2 : 1;
  size_t rows = 0, read_bytes = 0, key_bytes = 0, record_bytes = 0;
  const auto read = stored->read_rows({query.range.from, page.end}, [&](std::string_view key, const model::ItemRecord& record) {
    if (rows >= kReplicaPageRows || read_bytes >= kReplicaPageReadBytes || key_bytes >= kReplicaPageKeyBytes ||
        record_bytes >= kReplicaPageRecordBytes) {
      page.end = key;
      return false;
    }
    rows += weight;
    read_bytes += weight * record.header.item_bytes;
    key_bytes += weight * key.size();
    if (!query.keys.empty() && !std::binary_search(query.keys.begin(), query.keys.end(), key)) return true;
    const uint64_t hash = hash_of_replica_row(key, record);
    page.items += hash != 0 ? 1 : 0;
    page.hash = (page.hash + hash) & kReplicaHashMask;
    if (query.detail == ReplicaQuery::Detail::kHash) return true;
    page.rows.push_back({std::string(key), {record.header.stamp, record.header.origin_region}, hash});
    if (query.detail == ReplicaQuery::Detail::kRecords)
      page.rows.back().record = model::encode_item_record(key, record.header, record.item);
    record_bytes += page.rows.back().record.size();
    return true;
  });
  if (!read) return Failure(read.error());
  return Answer(StaticAnswer{json::encode(page, replica_page_fields)});
}

void ReplicaRows::write_answer(const Request&, const Answer& answer, json::Writer& out) const {
  write_static_answer(answer, out);
}

}  // namespace stator::api
