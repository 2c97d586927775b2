// The fields are those of api/operations/streams/get_records.cpp.
#include "consumers/snapshot_record.h"

#include <fmt/format.h>

#include "api/arn.h"
#include "api/item_reader.h"
#include "model/checksum.h"
#include "model/key.h"
#include "model/size.h"

namespace stator::consumers {

std::optional<SnapshotItem> read_snapshot_item(const SnapshotOrigin& origin, const api::json::Value& item) {
  const auto whole = api::read_item(item);
  if (!whole) return std::nullopt;
  auto key = model::item_key(origin.key, *whole);
  const auto keys = key ? model::decode_item_key(origin.key, *key) : std::nullopt;
  if (!keys) return std::nullopt;
  SnapshotItem result{std::move(*key), {}, {}, model::size_bytes(*keys)};
  api::json::Writer(result.keys).item(*keys);
  if (origin.view.starts_with("NEW_")) {
    api::json::Writer(result.image).item(*whole);
    result.bytes += model::size_bytes(*whole);
  }
  return result;
}

std::string snapshot_sequence_number(uint64_t number) { return fmt::format("{:026}", number); }

std::string snapshot_record_json(const SnapshotOrigin& origin, const SnapshotItem& item, uint64_t number) {
  const std::string snapshot = fmt::format("{}/{}", origin.stream_arn, static_cast<uint64_t>(origin.seconds * 1e6));
  std::string json;
  api::json::Writer out(json);
  out.reserve(item.image.size() + 512);
  out.begin_object().key("eventID");
  out.string(fmt::format("{:016x}{:016x}", model::checksum_of({snapshot, item.key}), model::checksum_of({item.key, snapshot})));
  out.key("eventName").string("INSERT").key("eventVersion").string("1.1").key("eventSource").string("aws:dynamodb");
  out.key("awsRegion").string(api::parse_arn(origin.stream_arn).value_or(api::Arn{}).region).key("dynamodb").begin_object();
  out.key("ApproximateCreationDateTime").integer(static_cast<int64_t>(origin.seconds)).key("Keys").raw(item.keys);
  if (!item.image.empty()) out.key("NewImage").raw(item.image);
  out.key("SequenceNumber").string(snapshot_sequence_number(number)).key("SizeBytes").integer(static_cast<int64_t>(item.bytes));
  out.key("StreamViewType").string(origin.view).end_object().key("eventSourceARN").string(origin.stream_arn).end_object();
  return json;
}

}  // namespace stator::consumers
