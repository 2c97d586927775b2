// ARNs, numbers and iterators of streams. An iterator: <stream ARN>|1|base64 of
//   number of the shard, its partition, index u64 | ordinal u32 | when it was made u64 | checksum u64 over the ARN and all before
//   it
// little-endian.
#include "api/operations/shared/stream_request.h"

#include <algorithm>
#include <cstdio>

#include "api/json.h"
#include "api/operations/shared/common.h"
#include "model/byte_order.h"
#include "model/checksum.h"
#include "model/text.h"

namespace stator::api {
namespace {

constexpr std::string_view kInfix = "/stream/";
constexpr std::string_view kVersion = "|1|";
constexpr size_t kIndexDigits = 20;
constexpr size_t kOrdinalDigits = 5;
constexpr size_t kChecksumAt = 36;
constexpr size_t kIteratorBytes = kChecksumAt + 8;

}  // namespace

std::string stream_arn(std::string_view region, std::string_view table, const model::Stream& stream) {
  return table_arn(region, table).append(kInfix).append(stream.label());
}

Result<void> read_stream_arn(std::string_view arn, StreamRequest& request) {
  const auto parsed = parse_table_arn(arn);
  if (!parsed || !parsed->is("stream") || !table_name_of(parsed->table)) return validation_error("Invalid StreamArn");
  request.table_name = parsed->table;
  request.stream_arn = arn;
  request.label = parsed->name;
  return {};
}

const model::Stream* find_stream(const model::Table& table, std::string_view label) {
  const auto found = std::ranges::find_if(table.streams, [&](const model::Stream& stream) { return stream.label() == label; });
  return found == table.streams.end() ? nullptr : &*found;
}

std::string sequence_number(StreamPlace place) {
  char text[64];
  std::snprintf(text, sizeof text, "1%020llu%05u", static_cast<unsigned long long>(place.index), place.ordinal);
  return text;
}

std::optional<StreamPlace> parse_sequence_number(std::string_view text) {
  if (text.size() != 1 + kIndexDigits + kOrdinalDigits || text.front() != '1') return std::nullopt;
  const auto index = model::to_number<uint64_t>(text.substr(1, kIndexDigits));
  const auto ordinal = model::to_number<uint32_t>(text.substr(1 + kIndexDigits));
  if (!index || !ordinal) return std::nullopt;
  return StreamPlace{.index = *index, .ordinal = *ordinal};
}

std::string encode_iterator(const ShardIterator& iterator) {
  std::string bytes(kIteratorBytes, '\0');
  model::store_little_endian(bytes.data(), iterator.shard.number);
  model::store_little_endian(bytes.data() + 8, iterator.shard.partition.value);
  model::store_little_endian(bytes.data() + 16, iterator.place.index);
  model::store_little_endian(bytes.data() + 24, iterator.place.ordinal);
  model::store_little_endian(bytes.data() + 28, iterator.made.micros);
  model::store_little_endian(bytes.data() + kChecksumAt,
                             model::checksum_of({iterator.arn, std::string_view(bytes).substr(0, kChecksumAt)}));
  return std::string(iterator.arn).append(kVersion).append(json::base64(bytes));
}

std::optional<ShardIterator> decode_iterator(std::string_view text) {
  const size_t at = text.rfind(kVersion);
  if (at == std::string_view::npos || !json::is_base64(text.substr(at + kVersion.size()))) return std::nullopt;
  const std::string bytes = json::unbase64(text.substr(at + kVersion.size()));
  if (bytes.size() != kIteratorBytes) return std::nullopt;
  ShardIterator iterator;
  iterator.arn = text.substr(0, at);
  const uint64_t checksum = model::checksum_of({iterator.arn, std::string_view(bytes).substr(0, kChecksumAt)});
  if (model::load_little_endian<uint64_t>(bytes.data() + kChecksumAt) != checksum) return std::nullopt;
  iterator.shard = {model::load_little_endian<uint64_t>(bytes.data()),
                    model::PartitionId(model::load_little_endian<uint64_t>(bytes.data() + 8))};
  iterator.place = {model::load_little_endian<uint64_t>(bytes.data() + 16),
                    model::load_little_endian<uint32_t>(bytes.data() + 24)};
  iterator.made = model::Stamp{model::load_little_endian<uint64_t>(bytes.data() + 28)};
  // Partition 0 is the metadata's, which has no shards.
  return iterator.shard.partition ? std::optional(std::move(iterator)) : std::nullopt;
}

bool has_expired(const model::Table& table, const ChangeView& changes, const model::StreamShard& shard) {
  if (shard.open() || shard.closed >= changes.horizon()) return false;
  const auto stream = std::ranges::find(table.streams, shard.stream, &model::Stream::created);
  if (stream == table.streams.end() || (!stream->on() && stream->ended < changes.horizon())) return true;
  return changes.has_expired_record_after(shard.last);
}

Result<const model::StreamShard*> find_shard(const model::Table& table, const ChangeView& changes, std::string_view label,
                                             uint64_t number) {
  const model::Stream* stream = find_stream(table, label);
  if (!stream) return stream_does_not_exist();
  const auto found = std::ranges::find(changes.shards(), number, &model::StreamShard::number);
  if (found == changes.shards().end() || found->stream != stream->created) return shard_not_found();
  if (has_expired(table, changes, *found)) return shard_not_found();
  return &*found;
}

Result<uint32_t> read_limit(const json::Value& body, uint32_t most) {
  const auto limit = read_integer(body, "Limit");
  if (!limit) return most;
  if (*limit > most) return invalid_parameters("Limit should be less than or equal to " + std::to_string(most));
  return static_cast<uint32_t>(*limit);
}

}  // namespace stator::api
