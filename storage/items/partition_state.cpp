// Encoding of partition states:  format u8 | 0 x7 | checksum u64 | Cap'n Proto, flat
// The checksum is XXH3-64 of the body, seeded with partition and format.
#include "storage/items/partition_state.h"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>
#include <xxhash.h>

#include <cstring>

#include "schemas/partition_state.capnp.h"

namespace stator::storage {

namespace {

constexpr uint8_t kFormat = 1;
constexpr size_t kHeader = 16;
constexpr uint64_t kWordsMax = 64 * 1024 * 1024 / sizeof(capnp::word);

uint64_t checksum(model::PartitionId partition, std::string_view body) {
  return XXH3_64bits_withSeed(body.data(), body.size(), partition.value * 0x9E3779B97F4A7C15ULL + kFormat);
}

capnp::Data::Reader as_data(std::string_view bytes) {
  return {reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()};
}
std::string text(capnp::Data::Reader bytes) {
  return {reinterpret_cast<const char*>(bytes.begin()), bytes.size()};
}

template <class Builder>
void put_ids(Builder list, const std::vector<model::ReplicaId>& ids) {
  for (size_t i = 0; i < ids.size(); ++i) list.set(i, ids[i].value);
}
std::vector<model::ReplicaId> get_ids(capnp::List<uint64_t>::Reader list) {
  std::vector<model::ReplicaId> ids;
  for (const uint64_t id : list) ids.push_back(model::ReplicaId(id));
  return ids;
}

void build(schemas::PartitionState::Builder out, const PartitionState& state) {
  out.setPartition(state.partition.value);
  out.setTable(state.table.value);
  out.setSpace(state.space.value);
  out.setReplica(state.replica.value);
  out.setRangeFrom(as_data(state.applied.range.from));
  out.setRangeTo(as_data(state.applied.range.to));
  out.setRangeEpoch(state.applied.range_epoch);
  out.setConfigurationEpoch(state.configuration_epoch);
  put_ids(out.initVoters(state.applied.membership.voters.size()), state.applied.membership.voters);
  put_ids(out.initLearners(state.applied.membership.learners.size()), state.applied.membership.learners);
  out.setAppliedIndex(state.applied.index);
  out.setAppliedTerm(state.applied.term);
  out.setLastStamp(state.applied.stamp.micros);
  out.setHighestDeletionStamp(state.highest_deletion_stamp.micros);
  out.setSchemaVersion(state.applied.schema_version);
  out.setCountsApproximate(state.applied.counts_approximate);
  out.setItemCount(state.applied.items);
  out.setItemBytes(state.applied.bytes);
  if (!state.shards.empty()) {
    auto shards = out.initShards(state.shards.size());
    for (size_t i = 0; i < state.shards.size(); ++i) {
      shards[i].setId(state.shards[i].id);
      shards[i].setParent(state.shards[i].parent);
      shards[i].setFirstIndex(state.shards[i].first_index);
      shards[i].setLastIndex(state.shards[i].last_index);
      shards[i].setCreated(state.shards[i].created.micros);
      shards[i].setLabel(state.shards[i].label);
    }
  }
  out.setTrimIndex(state.trim_index);
  out.setLineageParent(state.lineage.parent.value);
  out.setLineageSplitIndex(state.lineage.split_index);
  out.setLastChecksum(state.applied.checksum);
  out.setChanges(state.changes);
  out.setWithoutLocks(state.without_locks);
  if (!state.request_ids.empty()) out.setRequestIds(as_data(state.request_ids));
  if (!state.extension.empty()) out.setExtension(as_data(state.extension));
  if (!state.applied.splits.empty()) {
    auto splits = out.initSplits(state.applied.splits.size());
    for (size_t i = 0; i < state.applied.splits.size(); ++i) {
      splits[i].setIndex(state.applied.splits[i].index);
      splits[i].setTerm(state.applied.splits[i].term);
    }
  }
  if (!state.applied.local_indexes.empty()) {
    auto indexes = out.initLocalIndexes(state.applied.local_indexes.size());
    for (size_t i = 0; i < state.applied.local_indexes.size(); ++i) {
      indexes[i].setNumber(state.applied.local_indexes[i].number);
      indexes[i].setItems(state.applied.local_indexes[i].counts.items);
      indexes[i].setBytes(state.applied.local_indexes[i].counts.bytes);
    }
  }
}

PartitionState parse(schemas::PartitionState::Reader in) {
  PartitionState state;
  state.partition = model::PartitionId(in.getPartition());
  state.table = model::TableId(in.getTable());
  state.space = model::SpaceId(in.getSpace());
  state.replica = model::ReplicaId(in.getReplica());
  state.applied.range = {text(in.getRangeFrom()), text(in.getRangeTo())};
  state.applied.range_epoch = in.getRangeEpoch();
  state.configuration_epoch = in.getConfigurationEpoch();
  state.applied.membership = {get_ids(in.getVoters()), get_ids(in.getLearners())};
  state.applied.index = in.getAppliedIndex();
  state.applied.term = in.getAppliedTerm();
  state.applied.stamp = {in.getLastStamp()};
  state.highest_deletion_stamp = {in.getHighestDeletionStamp()};
  state.applied.schema_version = in.getSchemaVersion();
  state.applied.items = in.getItemCount();
  state.applied.bytes = in.getItemBytes();
  state.applied.counts_approximate = in.getCountsApproximate();
  for (const auto shard : in.getShards()) {
    const auto label = shard.getLabel();
    state.shards.push_back({shard.getId(), shard.getParent(), shard.getFirstIndex(), shard.getLastIndex(),
                            model::Stamp{shard.getCreated()}, std::string(label.begin(), label.end())});
  }
  state.trim_index = in.getTrimIndex();
  state.lineage = {model::PartitionId(in.getLineageParent()), in.getLineageSplitIndex()};
  state.applied.checksum = in.getLastChecksum();
  state.changes = in.getChanges();
  state.changes_extent = {in.getChangesBegin(), in.getChangesSynced(), model::Stamp{in.getChangesStamp()}};
  state.changes_extent.complete_from = {in.getCompleteFromIndex(), in.getCompleteFromOrdinal()};
  state.without_locks = in.getWithoutLocks();
  state.last_change = in.getLastChange();
  state.request_ids = text(in.getRequestIds());
  state.extension = text(in.getExtension());
  for (const auto split : in.getSplits()) state.applied.splits.push_back({split.getIndex(), split.getTerm()});
  for (const auto index : in.getLocalIndexes())
    state.applied.local_indexes.push_back({index.getNumber(), {index.getItems(), index.getBytes()}});
  return state;
}

Failure damaged(model::PartitionId partition) {
  return Failure(Error{ErrorCode::kCorruption,
                       "The state of partition " + std::to_string(partition.value) +
                           " is damaged in items/",
                       {}});
}

}  // namespace

std::string encode_partition_state(const PartitionState& state) {
  return encode_partition_state(state, state.changes_extent, state.last_change);
}

std::string encode_partition_state(const PartitionState& state, const ChangesExtent& extent, raft::Index last_change) {
  capnp::word first[64];  // enough for nearly all states: no allocation for the segment
  std::memset(first, 0, sizeof first);
  capnp::MallocMessageBuilder message(kj::arrayPtr(first, std::size(first)));
  auto root = message.initRoot<schemas::PartitionState>();
  build(root, state);
  root.setChangesBegin(extent.begin);
  root.setChangesSynced(extent.synced);
  root.setChangesStamp(extent.stamp.micros);
  root.setCompleteFromIndex(extent.complete_from.index);
  root.setCompleteFromOrdinal(extent.complete_from.ordinal);
  root.setLastChange(last_change);
  const auto segments = message.getSegmentsForOutput();
  std::string out(kHeader + capnp::computeSerializedSizeInWords(segments) * sizeof(capnp::word), '\0');
  kj::ArrayOutputStream body(kj::arrayPtr(reinterpret_cast<kj::byte*>(out.data()) + kHeader, out.size() - kHeader));
  capnp::writeMessage(body, segments);
  out[0] = static_cast<char>(kFormat);
  const uint64_t sum = checksum(state.partition, std::string_view(out).substr(kHeader));
  std::memcpy(out.data() + 8, &sum, sizeof sum);
  return out;
}

Result<PartitionState> decode_partition_state(model::PartitionId partition, std::string_view bytes) {
  if (!bytes.empty() && static_cast<uint8_t>(bytes[0]) != kFormat) {
    return Failure(Error{ErrorCode::kFormat,
                         "The state of partition " + std::to_string(partition.value) +
                             " has a format that this version does not know; run the version that wrote it",
                         {}});
  }
  if (bytes.size() < kHeader || (bytes.size() - kHeader) % sizeof(capnp::word) != 0)
    return damaged(partition);
  const std::string_view body = bytes.substr(kHeader);
  uint64_t stored;
  std::memcpy(&stored, bytes.data() + 8, sizeof stored);
  if (stored != checksum(partition, body)) return damaged(partition);
  // LevelDB's slices lie anywhere; Cap'n Proto reads aligned words.
  auto words = kj::heapArray<capnp::word>(body.size() / sizeof(capnp::word));
  std::memcpy(words.begin(), body.data(), body.size());
  try {
    capnp::ReaderOptions options;
    options.traversalLimitInWords = kWordsMax;
    capnp::FlatArrayMessageReader reader(words, options);
    PartitionState state = parse(reader.getRoot<schemas::PartitionState>());
    if (state.partition != partition) return damaged(partition);
    return state;
  } catch (const kj::Exception&) {  // checksummed bytes that are no message: written wrong
    return damaged(partition);
  }
}

}  // namespace stator::storage
