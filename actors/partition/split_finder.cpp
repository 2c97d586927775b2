// The middle of a partition, by bytes.
#include "actors/partition/split_finder.h"

#include <array>

#include "cluster/items/split_point.h"
#include "cluster/metadata/whole_collections.h"
#include "model/server_tags.h"

namespace stator::actors {
namespace {

using storage::ItemStore;
using storage::PartitionState;

constexpr auto kItem = model::RowKind::kItem;

std::string first_key(const ItemStore& items, const PartitionState& state, const model::KeyRange& range, bool forward) {
  const auto rows = items.scan(state.space, kItem, range, {forward, false});
  return rows.valid() ? std::string(rows.key()) : std::string();
}

// The key that has so many bytes before it, by the sizes of files. It bisects between keys that exist, and so finds its way into a
// large item collection too.
std::string key_by_files(const ItemStore& items, const PartitionState& state, const cluster::SpreadItems& all, uint64_t bytes) {
  constexpr int kBisectionsMax = 256;
  std::string low = all.first;
  std::string high = all.last;
  for (int i = 0; i < kBisectionsMax && !low.empty() && low < high; ++i) {
    const std::string between = cluster::key_between(low, high);
    if (items.approximate_bytes(state.space, kItem, {all.first, between}) < bytes) {
      low = first_key(items, state, {between, state.applied.range.to}, true);
    } else {
      high = first_key(items, state, {low, between}, false);
    }
  }
  return low;
}

// The keys at a quarter, a half and three quarters of the bytes. Some are empty if items were deleted meanwhile.
cluster::SpreadItems quartiles_of(const ItemStore& items, const PartitionState& state, const cluster::SpreadItems& all) {
  std::array<std::string, 3> keys;
  if (const uint64_t bytes = items.approximate_bytes(state.space, kItem, {all.first, all.last}); bytes > kSplitReadBytes) {
    for (size_t i = 0; i < keys.size(); ++i) keys[i] = key_by_files(items, state, all, bytes / 4 * (i + 1));
    if (keys[1] > all.first) return {keys[0], keys[1], keys[2]};
  }
  uint64_t bytes = 0;
  for (auto rows = items.scan(state.space, kItem, state.applied.range); rows.valid(); rows.next())
    bytes += rows.key().size() + rows.value().size();
  uint64_t before = 0;
  size_t found = 0;
  for (auto rows = items.scan(state.space, kItem, state.applied.range); rows.valid() && found < keys.size(); rows.next()) {
    before += rows.key().size() + rows.value().size();
    while (found < keys.size() && before * 4 >= bytes * (found + 1)) keys[found++] = rows.key();
  }
  return {keys[0], keys[1], keys[2]};
}

}  // namespace

FoundSplit find_split_point(const ItemStore& items, const cluster::ClusterState* metadata, model::PartitionId partition) {
  const std::string name = "partition " + std::to_string(partition.value);
  const cluster::Partition* record = metadata != nullptr ? metadata->partitions.get(partition) : nullptr;
  const model::Table* table = record != nullptr ? metadata->find(record->table) : nullptr;
  if (table == nullptr) return {{{}, {}, name + " is not in its leader's metadata"}};
  auto state = items.partition_state(partition);
  if (!state.ok()) return {{partition, {}, state.error().text()}};
  cluster::SpreadItems spread;
  spread.first = first_key(items, *state, state->applied.range, true);
  if (spread.first.empty()) {
    if (const auto middle = cluster::middle_of(state->applied.range)) return {{partition, *middle, {}}};
    return {{partition, {}, name + " is empty, and its range covers a single partition key"}};
  }
  spread.last = first_key(items, *state, state->applied.range, false);
  const cluster::SpreadItems quartiles = quartiles_of(items, *state, spread);
  spread.middle = quartiles.middle;
  const bool within_collections = cluster::may_split_collections(*table);
  // A collection that has the whole middle half is cut, since a split beside it would leave most of the data in one piece.
  auto at = cluster::split_point(quartiles, within_collections);
  if (!at) at = cluster::split_point(spread, within_collections);
  if (at) return {{partition, *at, {}}};
  if (spread.first >= spread.last) return {{partition, {}, name + " cannot be split: it has one item"}};
  if (within_collections) return {{partition, spread.last, {}}};  // the first item has most of the bytes
  const std::string text = name + " cannot be split: all of its items have the same partition key, and the table ";
  if (!cluster::keeps_collection_order(*table)) return {{partition, {}, text + "has local indexes"}};
  const std::string remedy = "the tag " + std::string(model::kSplitCollectionsTag) + "=on gives that order up";
  return {{partition, {}, text + "keeps their stream records in order; " + remedy}, spread.first};
}

}  // namespace stator::actors
