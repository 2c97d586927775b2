// Shards as the log's entries make them.
#include "cluster/items/stream_shards.h"

#include <algorithm>

#include "model/assert.h"

namespace stator::cluster {
namespace {

model::RowWrite row_of(const model::StreamShard& shard) {
  return {model::RowKind::kShard, model::encode_shard_key(shard.number), model::encode_shard(shard)};
}

// Goes on behind `entry` with what `before` showed.
model::StreamShard successor(const model::StreamShard& before, model::PartitionId partition) {
  model::StreamShard shard;
  shard.stream = before.stream;
  shard.schema_version = before.schema_version;
  shard.parent = before.number;
  shard.parent_partition = partition;
  return shard;
}

}  // namespace

bool StreamShards::restore(std::string_view key, std::string_view value) {
  auto shard = model::decode_shard(key, value);
  if (!shard || (!shards_.empty() && shards_.back().number >= shard->number)) return false;
  shards_.push_back(*shard);
  return true;
}

uint64_t StreamShards::next_number(const LogHeader& entry) const {
  const uint64_t millis = entry.stamp.micros / 1000;
  return shards_.empty() ? millis : std::max(millis, shards_.back().number + 1);
}

void StreamShards::close(const LogHeader& entry, std::vector<model::RowWrite>& rows) {
  model::StreamShard& shard = shards_.back();
  STATOR_ASSERT(shard.open(), "a shard is closed once");
  shard.last = entry.index;
  shard.closed = entry.stamp;
  rows.push_back(row_of(shard));
}

void StreamShards::begin(model::StreamShard shard, const LogHeader& entry, std::vector<model::RowWrite>& rows) {
  shard.number = next_number(entry);
  shard.first = entry.index + 1;
  rows.push_back(row_of(shard));
  shards_.push_back(shard);
}

void StreamShards::table_changed(const model::Table& table, const LogHeader& entry, std::vector<model::RowWrite>& rows) {
  const model::Stream* stream = table.stream();
  if (open() && (!stream || open()->stream != stream->created)) close(entry, rows);
  if (!stream || open()) return;
  model::StreamShard shard;
  shard.stream = stream->created;
  shard.schema_version = table.schema_version;
  begin(shard, entry, rows);
}

void StreamShards::split(model::PartitionId right, const LogHeader& entry, std::vector<model::RowWrite>& rows) {
  new_half_.clear();
  if (!open()) return;
  // The parent names the other child too: it can be found before group 0 has the new half in its map.
  shards_.back().split_off = right;
  close(entry, rows);
  begin(successor(shards_.back(), entry.partition), entry, rows);
  new_half_.push_back(row_of(shards_.back()));
}

// A shard that did not end in a split had records, or ended its stream. Once it has passed the retention, all before it are gone.
model::Stamp StreamShards::forgettable_before(model::Stamp horizon) const {
  model::Stamp before;
  for (const model::StreamShard& shard : shards_) {
    if (!shard.open() && !shard.split_off && shard.closed < horizon) before = shard.closed;
  }
  return before;
}

void StreamShards::roll(model::Stamp forget, const LogHeader& entry, std::vector<model::RowWrite>& rows) {
  std::erase_if(shards_, [&](const model::StreamShard& shard) {
    const bool old = !shard.open() && shard.closed < forget;
    if (old) rows.push_back({model::RowKind::kShard, model::encode_shard_key(shard.number), std::nullopt});
    return old;
  });
  if (!open()) return;
  close(entry, rows);
  begin(successor(shards_.back(), entry.partition), entry, rows);
}

}  // namespace stator::cluster
