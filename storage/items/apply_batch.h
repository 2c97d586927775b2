// The changes that a replica hands to the store of items (item_store.h). Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/engine/key_layout.h"
#include "storage/items/partition_state.h"

namespace stator::storage {

struct RowChange {
  RowKind kind = RowKind::kItem;
  std::string key;                   // without space and kind
  std::optional<std::string> value;  // nullopt: the row is deleted
};

// What applying some entries of one partition comes to. Atomic.
struct ApplyBatch {
  PartitionState state;         // after it. Its space is where `rows` go
  std::vector<RowChange> rows;  // in order: of two changes to one key the later holds
  // Partitions that come to be in the same step: a split's right half. One that is here already stays as it is: a replay
  // knows less of it.
  std::vector<PartitionState> created;
  // Partitions that this store holds no more. Where `state`'s own is among them, the replica of `state` goes: one that is
  // gone already, or has a successor here under another id, changes nothing.
  std::vector<PartitionId> gone;
  // Of what was applied, the entries that others keep as they are (log_keeper.h), in order.
  std::vector<std::shared_ptr<const std::string>> entries = {};
  size_t bytes() const;
};

}  // namespace stator::storage
