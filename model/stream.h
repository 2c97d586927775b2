// Streams of a table, as its record keeps them, and the shards that a partition divides one into. Plain values; pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/ids.h"

namespace stator::model {

// Stored; never reuse a number.
enum class StreamView : uint8_t { kKeysOnly = 1, kNewImage = 2, kOldImage = 3, kNewAndOldImages = 4 };

std::string_view stream_view_name(StreamView view);  // "KEYS_ONLY", ...
std::optional<StreamView> parse_stream_view(std::string_view name);
constexpr bool shows_new_image(StreamView view) { return view == StreamView::kNewImage || view == StreamView::kNewAndOldImages; }
constexpr bool shows_old_image(StreamView view) { return view == StreamView::kOldImage || view == StreamView::kNewAndOldImages; }

// One time that the table's stream was on.
struct Stream {
  Stamp created;  // whole milliseconds, no two alike in a table: the label
  StreamView view = StreamView::kKeysOnly;
  Stamp ended;       // 0: it is on
  bool own = false;  // no client's: it stands in for one where the table's changes are delivered (Table::delivered)
  bool on() const { return ended == Stamp{}; }
  std::string label() const;  // "2015-05-20T20:51:10.252"
  bool operator==(const Stream&) const = default;
};

// A place in a shard: the record there, or the first one behind it.
struct StreamPlace {
  uint64_t index = 0;
  uint32_t ordinal = 0;
  auto operator<=>(const StreamPlace&) const = default;
};

// A shard: what one partition changed from one log entry to another, while one stream was on. Its number is a time in
// milliseconds, which rises from parent to child; with the partition's id it names the shard.
struct StreamShard {
  uint64_t number = 0;
  Stamp stream;                 // Stream::created
  uint32_t schema_version = 0;  // of the table that turned the stream on: what was evaluated by an older one is not shown
  uint64_t first = 0;           // indexes of log entries, both included
  uint64_t last = 0;            // 0: open
  Stamp closed;                 // when it was, by the log's clock
  uint64_t parent = 0;          // the number of the shard before it; 0: none
  PartitionId parent_partition;
  PartitionId split_off;  // closed by a split: it has two children of one number, one here and one in this partition

  bool open() const { return last == 0; }
  bool operator==(const StreamShard&) const = default;
};

// "shardId-00000001700000000000-0000002a"
std::string shard_id(uint64_t number, PartitionId partition);
struct ShardName {
  uint64_t number = 0;
  PartitionId partition;
  bool operator==(const ShardName&) const = default;
};
std::optional<ShardName> parse_shard_id(std::string_view id);

// Rows of kind kShard: the key is the number.
std::string encode_shard_key(uint64_t number);
std::string encode_shard(const StreamShard& shard);
std::optional<StreamShard> decode_shard(std::string_view key, std::string_view value);

}  // namespace stator::model
