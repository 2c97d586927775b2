// The kinds of rows that a partition's space in items/ holds, and a change of one. Kept here, since evaluations, log entries
// and snapshots name them too.
// Pure. The key behind each kind is in docs/internals/storage_format.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>

namespace stator::model {

// Stored, in keys and in log entries; never reuse a number. Within a space keys sort by kind first.
enum class RowKind : uint8_t {
  kItem = 1,            // hash16, partition key, sort key (in an index's partition: hash16, index tuple, base key)
  kLocalIndex = 2,      // hash16, partition key, index u16, index sort key, sort key
  kCollectionSize = 3,  // hash16, partition key: the bytes of an item collection, in tables with local indexes
  kDirty = 4,           // item key, index u16, version index u64, ordinal u16: a global index has yet to see this item
  kLock = 5,            // hash16, partition key, sort key: held by a transaction (cluster/transactions/transaction_rows.h)
  kTtl = 6,             // seconds u32, item key: when the item expires, or its tombstone may go
  kStream = 7,          // never in items/. In a write entry, ordinal u16: what a stream shows of that operation. In a snapshot,
                        // index u64: an entry of the change log
  kSchema = 8,          // empty: the table's record as the newest applied schema entry has it
  kTable = 9,           // group 0 only. Table id u64: a table record
  kPartition = 10,      // group 0 only. Partition id u64: range and replicas
  kAllocated = 11,      // group 0 only. Empty: the next free ids
  kNode = 12,           // group 0 only. Node id u64: what group 0 knows of it
  kCluster = 13,        // group 0 only. Empty: the cluster's id and active version
  kRequest = 14,        // index u64, request id 16 B: a remembered request that came with a snapshot. Not replicated:
                        // replicas whose logs go back far enough have no such rows
  kBuild = 15,          // index u16 (0: the time to live): how far the items of before were read for it
  kShard = 16,          // number u64: a shard of the table's stream (model/stream.h)
  kCheckpoint = 17,     // empty: a global table's floor, and how far its lanes are (cluster/regions/checkpoint.h)
  kTransaction = 18,    // item key, transaction 16 B: what was decided about it; the item is its first
  kRequestBlock = 19,    // last index u64, partition u64: requests that were answered minutes ago. Not replicated
  kRequestAnswers = 20,  // the same key: what some of them returned
  kDocument = 21,        // group 0 only. Kind u8, name: a document (model/document.h)
  kJournal = 22,         // index u64: an entry of a strongly consistent table's journal; index 0: its voter's state
  kReceipt = 23,         // empty: what the partition did with the last window of a bulk put (cluster/items/receipt_row.h)
  kTombstone = 24,       // item key: the record of a deletion. A key has this row or one of kItem, never both
};

// Whether the rows of this kind are item records under the keys of their items.
constexpr bool is_item_or_tombstone(RowKind kind) { return kind == RowKind::kItem || kind == RowKind::kTombstone; }

// Which partition a row belongs to, where the halves of a split share a space (docs/internals/splits.md).
enum class RowOwner : uint8_t {
  kItem,       // whose range has the item; the row's key begins with the item's, so that a range of items is one of rows
  kExpiry,     // the same; the key is a time, then the item's
  kPartition,  // each partition has rows of its own: in a shared space the keys of one that was split off end with its id
  kGroup0,     // which never splits
  kSpace,      // all partitions that share the space
};

// All that is done to rows by their kind. Who adds a kind adds it here, and nowhere else.
struct RowKindTraits {
  RowKind kind;
  RowOwner owner;
  bool shipped;         // a snapshot has the rows of items/
  bool in_writes;       // a write entry may change such rows beside its items
  uint8_t key_size = 0;  // kPartition: without the id
};

// In order of number.
inline constexpr RowKindTraits kRowKinds[] = {
    {RowKind::kItem, RowOwner::kItem, true, false},
    {RowKind::kLocalIndex, RowOwner::kItem, true, true},
    {RowKind::kCollectionSize, RowOwner::kItem, true, true},
    {RowKind::kDirty, RowOwner::kItem, true, true},
    {RowKind::kLock, RowOwner::kItem, true, true},
    {RowKind::kTtl, RowOwner::kExpiry, true, true},
    {RowKind::kStream, RowOwner::kPartition, false, true, 8},  // snapshots have the entries of the change log
    {RowKind::kSchema, RowOwner::kPartition, true, false, 0},
    {RowKind::kTable, RowOwner::kGroup0, true, false},
    {RowKind::kPartition, RowOwner::kGroup0, true, false},
    {RowKind::kAllocated, RowOwner::kGroup0, true, false},
    {RowKind::kNode, RowOwner::kGroup0, true, false},
    {RowKind::kCluster, RowOwner::kGroup0, true, false},
    {RowKind::kRequest, RowOwner::kPartition, false, false, 24},  // snapshots have the replica's own memory instead
    {RowKind::kBuild, RowOwner::kPartition, true, true, 2},
    {RowKind::kShard, RowOwner::kPartition, true, false, 8},
    {RowKind::kCheckpoint, RowOwner::kPartition, true, true, 0},
    {RowKind::kTransaction, RowOwner::kItem, true, true},
    {RowKind::kRequestBlock, RowOwner::kSpace, true, false},  // in snapshots for members that know them
    {RowKind::kRequestAnswers, RowOwner::kSpace, true, false},
    {RowKind::kDocument, RowOwner::kGroup0, true, false},
    {RowKind::kJournal, RowOwner::kPartition, true, true, 8},
    {RowKind::kReceipt, RowOwner::kPartition, true, true, 0},
    {RowKind::kTombstone, RowOwner::kItem, true, false},
};

// Null: no version of ours writes such a kind.
constexpr const RowKindTraits* traits_of(RowKind kind) {
  for (const RowKindTraits& traits : kRowKinds) {
    if (traits.kind == kind) return &traits;
  }
  return nullptr;
}

// One row to be written: a put, or a deletion where there is no value.
struct RowWrite {
  RowKind kind = RowKind::kItem;
  std::string key;  // without space and kind
  std::optional<std::string> value;
  // kLocalIndex: what the write does to the counts of the entry's index (model/index_counts.h). Zeros in entries of logs that
  // are older than the counts.
  int8_t count_delta = 0;
  int32_t bytes_delta = 0;
  bool operator==(const RowWrite&) const = default;
};

}  // namespace stator::model
