// RecordIterator: the items and the tombstones in a range of keys, merged in ascending order. It is for work that needs deletions
// too, such as filling another region. Clients' reads scan RowKind::kItem alone, and so do not pay for tombstones.
#pragma once

#include <string_view>

#include "storage/items/item_store.h"

namespace stator::storage {

// Used like a RowIterator. It does not fill the block cache.
class RecordIterator {
 public:
  // Both kinds are read from one snapshot, because a write moves a key from one to the other.
  RecordIterator(const ItemStore& store, SpaceId space, const model::KeyRange& range, const Snapshot& snapshot)
      : items_(store.scan(space, RowKind::kItem, range, {.fill_cache = false}, &snapshot)),
        tombstones_(store.scan(space, RowKind::kTombstone, range, {.fill_cache = false}, &snapshot)) {}
  RecordIterator(const ItemStore& store, SpaceId space, const model::KeyRange& range)
      : RecordIterator(store, space, range, store.snapshot()) {}

  [[nodiscard]] bool valid() const { return items_.valid() || tombstones_.valid(); }
  [[nodiscard]] std::string_view key() const { return (is_at_item() ? items_ : tombstones_).key(); }
  [[nodiscard]] std::string_view value() const { return (is_at_item() ? items_ : tombstones_).value(); }
  void next() { (is_at_item() ? items_ : tombstones_).next(); }
  [[nodiscard]] Result<void> status() const {
    const Result<void> status = items_.status();
    return status.ok() ? tombstones_.status() : status;
  }

 private:
  [[nodiscard]] bool is_at_item() const { return items_.valid() && (!tombstones_.valid() || items_.key() <= tombstones_.key()); }

  RowIterator items_;
  RowIterator tombstones_;
};

}  // namespace stator::storage
