// PartitionState: what a replica knows of its partition as of its applied index. One row in space 0 of
// items/, written in the same LevelDB batch as the rows that it describes, so that a restart knows from which
// index to replay the log. Encoded as a small header and a Cap'n Proto body (schemas/partition_state.capnp);
// docs/internals/storage_format.md. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/log/applied_state.h"
#include "model/ids.h"
#include "model/stream.h"
#include "raft/entry.h"
#include "storage/files/error.h"

namespace stator::storage {

// One shard of the partition's stream.
struct ShardState {
  uint64_t id = 0;
  uint64_t parent = 0;  // 0: none
  raft::Index first_index = 0;
  raft::Index last_index = 0;  // 0: open
  model::Stamp created;
  std::string label;
  bool operator==(const ShardState&) const = default;
};

// Where the partition came from: the split entry of its parent (protocol 17).
struct Lineage {
  model::PartitionId parent;  // none: not split off
  raft::Index split_index = 0;
  bool operator==(const Lineage&) const = default;
};

// Names a change log (change_log.h).
struct ChangesId {
  model::PartitionId partition;
  uint64_t number = 0;
  auto operator<=>(const ChangesId&) const = default;
};

// The entries that a change log's files must have. Whatever is missing of them is damage.
struct ChangesExtent {
  raft::Index begin = 0;   // in the name of the first file; 0: nothing was recorded
  raft::Index synced = 0;  // the last entry
  model::Stamp stamp;      // of that entry
  // The entries before `begin` had no stream record at or after this place. Its index is 0 if that is not known.
  model::StreamPlace complete_from = {};
  bool operator==(const ChangesExtent&) const = default;
};

struct PartitionState {
  model::PartitionId partition;
  model::TableId table;
  model::SpaceId space;  // where its rows lie
  model::ReplicaId replica;
  cluster::AppliedState applied;
  uint32_t configuration_epoch = 0;
  model::Stamp highest_deletion_stamp;
  std::vector<ShardState> shards;
  raft::Index trim_index = 0;  // a repair has dropped the stream records before it
  Lineage lineage;
  uint64_t changes = 0;  // the number of its change log
  // ItemStore maintains these two for as long as `changes` stays the same, whatever the applied states say.
  ChangesExtent changes_extent;
  raft::Index last_change = 0;  // the newest applied entry that the change log is to have
  bool without_locks = false;   // no transaction holds an item; false: that is not known
  std::string request_ids;     // digest, opaque here. Rewritten with every apply: keep it small
  std::string extension;       // opaque; for versions to come
  bool operator==(const PartitionState&) const = default;
};

inline ChangesId changes_of(const PartitionState& state) { return {state.partition, state.changes}; }

std::string encode_partition_state(const PartitionState& state);
// With other values for those two members.
std::string encode_partition_state(const PartitionState& state, const ChangesExtent& extent, raft::Index last_change);
// kFormat for a version that is not ours, kCorruption for damaged bytes or a row under another partition's
// key.
Result<PartitionState> decode_partition_state(model::PartitionId partition, std::string_view bytes);

}  // namespace stator::storage
