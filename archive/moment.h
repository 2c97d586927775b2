// Moment: the items of a snapshot, each once, as they were at its time; or what changed of them between two times. Changes wait
// by key in a temporary database while the items pass by, so that memory stays small however many there are.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "archive/line_checker.h"
#include "archive/scratch_table.h"
#include "archive/snapshot.h"

namespace stator::archive {

// `item`: JSON, {"pk":{"S":"a"}}, that a restore would take (line_checker.h).
using ItemVisitor = std::function<Result<void>(std::string_view item)>;
// Errors are those of read_lines(), and of the scratch folder.
Result<void> read_moment(const ObjectStore& store, const Snapshot& snapshot, const Scratch& scratch, const ItemVisitor& visit);
// The same for those who need each item as a value. Most items come in the order of their keys.
using KeyedItemVisitor = std::function<Result<void>(std::string_view json, KeyedItem item)>;
Result<void> read_moment_items(const ObjectStore& store, const Snapshot& snapshot, const Scratch& scratch,
                               const KeyedItemVisitor& visit);

struct ItemChange {
  std::string_view key;            // JSON, as the next two
  std::string_view before;         // empty: it was not there
  std::string_view after;          // empty: it is not there any more
  model::Stamp written;            // last
  uint64_t earlier_writes = 0;     // in the window; counted only with WindowWrites::kAll
  std::string_view item_key = {};  // model::item_key
};
using ChangeVisitor = std::function<Result<void>(const ItemChange& change)>;
// The items that were written from `from` up to the snapshot's time, but for those that came and went meanwhile. Requires that
// the snapshot was opened with a begin before `from`.
Result<void> read_window(const ObjectStore& store, const Snapshot& snapshot, model::Stamp from, const Scratch& scratch,
                         const ChangeVisitor& visit);

enum class WindowWrites : uint8_t { kLast, kAll };
// The same in the caller's table, of which it uses the kinds in lower case.
Result<void> read_window(const ObjectStore& store, const Snapshot& snapshot, model::Stamp from, ScratchTable& changes,
                         WindowWrites writes, const ChangeVisitor& visit);

struct ItemWrite {
  model::Stamp stamp;
  std::string item;  // JSON; empty if it was deleted
};
// `number` counts from 0, the oldest, and is below the item's `earlier_writes`. Works as long as `changes` lives.
Result<ItemWrite> read_earlier_write(const ScratchTable& changes, const std::string& item_key, uint64_t number);

}  // namespace stator::archive
