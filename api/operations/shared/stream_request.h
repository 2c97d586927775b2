// Parts that the operations of the streams service share: ARNs of streams, sequence numbers and shard iterators. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/change_view.h"
#include "api/operation.h"
#include "model/stream.h"
#include "model/table.h"

namespace stator::api {

// "<the table's ARN>/stream/<label>"
std::string stream_arn(std::string_view region, std::string_view table, const model::Stream& stream);
// StreamArn into the request: its table's name, and the label.
Result<void> read_stream_arn(std::string_view arn, StreamRequest& request);
// The table's stream of that label; null: there is none.
const model::Stream* find_stream(const model::Table& table, std::string_view label);

using model::StreamPlace;
inline constexpr uint32_t kOrdinalLast = 99'999;  // above that of any record
// The number of the record at that place: 26 digits, which rise within a shard and from a parent to its children.
std::string sequence_number(StreamPlace place);
std::optional<StreamPlace> parse_sequence_number(std::string_view text);

inline constexpr uint64_t kIteratorMicrosMax = 15 * 60 * 1'000'000ull;
struct ShardIterator {
  std::string arn;
  model::ShardName shard;
  StreamPlace place;
  // No entry before `place` is stamped later. If one is, the data folder was put back since, and the entry is a new one.
  model::Stamp made;
};
// ShardIterator::made of an iterator whose place is at most behind the last applied entry.
inline model::Stamp iterator_time(const ChangeView& changes, model::Stamp now) { return std::max(now, changes.applied_stamp()); }
std::string encode_iterator(const ShardIterator& iterator);
std::optional<ShardIterator> decode_iterator(std::string_view text);

// Whether readers no longer see the shard. A closed shard outlasts the retention until a later record of its partition has
// expired too, so that a checkpoint at its end stays valid for as long as its reader has missed nothing.
bool has_expired(const model::Table& table, const ChangeView& changes, const model::StreamShard& shard);
// The shard of the request's stream; the service's error where there is none.
Result<const model::StreamShard*> find_shard(const model::Table& table, const ChangeView& changes, std::string_view label,
                                             uint64_t number);

// "Limit" up to `most`, which the API's model does not bound.
Result<uint32_t> read_limit(const json::Value& body, uint32_t most);

}  // namespace stator::api
