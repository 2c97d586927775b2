// ArchiveView: one partition as backups read it: the items that it has, and all that it wrote, in the log's order. The replica
// gives what it has applied (actors/partition/store_changes.h), a test a list in memory. Const, without side effects.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "api/error.h"
#include "model/attribute_value.h"
#include "model/ids.h"
#include "model/item_record.h"
#include "model/key.h"

namespace stator::api {

class ArchiveView {
 public:
  virtual ~ArchiveView() = default;

  struct Position {
    uint64_t applied = 0;         // the last log entry that is seen
    model::Stamp stamp;           // of that entry
    uint32_t schema_version = 0;  // of the table, as the partition's log has it by then
    model::KeyRange range;        // of the item keys that the partition holds
    model::Stamp written;         // no item was changed after this, which is at most `stamp`
  };
  virtual Position position() const = 0;

  // From that item key on, in order of their keys, until `visit` returns false.
  using ItemVisitor = std::function<bool(std::string_view key, const model::ItemRecord& record)>;
  virtual Result<void> read_items(std::string_view from, const ItemVisitor& visit) const = 0;
  // The same for a part of its range, with the tombstones.
  virtual Result<void> read_rows(const model::KeyRange& range, const ItemVisitor& visit) const = 0;
  // Of a global table (docs/internals/regions.md).
  virtual Result<model::Stamp> floor() const = 0;

  struct Write {
    uint64_t index = 0;                 // of the log entry
    model::Stamp stamp;                 // when it took effect: for a part of a transaction, when that was decided
    std::string_view key;               // model::item_key
    const model::Item* item = nullptr;  // null: deleted
  };
  // What entries from `from` to position().applied wrote, until `visit` returns false. All is there of tables that are archived
  // (model::Table::archived), from the entry on that made them so.
  using WriteVisitor = std::function<bool(const Write&)>;
  virtual Result<void> read_writes(uint64_t from, const WriteVisitor& visit) const = 0;
  // The stamp of the oldest lock of a transaction; 0: there is none. Its commit may take effect at any stamp above it.
  virtual Result<model::Stamp> oldest_lock() const = 0;
};

}  // namespace stator::api
