// What an ItemStore knows about the unused rows that it has yet to delete (item_store_deletion.cpp). Private to that class.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/key.h"
#include "storage/engine/key_layout.h"
#include "storage/engine/open_snapshots.h"

namespace stator::storage {

// A space that has unused rows.
struct DroppedSpace {
  SpaceId space;
  bool whole = true;        // Otherwise the space is in use, and only the rows that belong to no partition there are deleted.
  bool items_only = false;  // with `whole`: the space is a deleted table's, and keeps all but its items and index entries
  bool operator==(const DroppedSpace&) const = default;
};

// How far the deletion of single rows has come in one space. It is saved with each batch.
struct DeletionPosition {
  uint32_t scope = 0;  // The position means nothing for rows with another deletion_scope().
  uint8_t stripe = 0;  // only if the whole space is dropped
  std::string key;     // the next one; empty at the beginning and at the end

  bool resumes(uint32_t current_scope) const { return scope == current_scope && !key.empty(); }
};

// The deletion in one space, since the start of the process.
struct Deletion {
  DeletionPosition position;
  std::optional<uint32_t> planned_scope = {};  // that of the next two fields; nothing: they have to be determined again
  std::vector<StoredRange> to_discard = {};    // Single rows are deleted only once this is empty.
  uint64_t next_snapshot = 0;                  // Only snapshots with smaller numbers can read the rows.
  bool has_discarded = false;                  // A restart that loses this leaves at worst some unused expiry rows.
  uint64_t deleted_bytes = 0;                  // of single rows
};

// A checksum of which rows are deleted. `unused` are the ranges of items that no partition has, if the space is in use.
uint32_t deletion_scope(const DroppedSpace& dropped, const std::vector<model::KeyRange>& unused);
// Whether a deleted table that is kept for its streams gives up the row with this whole key.
bool goes_with_deleted_items(std::string_view key);
// The keys before and after all rows of a space. No kind of row has these numbers, so nothing reads a fence.
inline std::array<std::string, 2> fences_of(SpaceId space) { return {space_prefix(space) + '\0', space_prefix(space) + '\xff'}; }

}  // namespace stator::storage
