// StoredRows: shows the rows of a test's disk to a consistent get, as actors/replica/store_view.h shows those of the store.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/transactions/locked_read.h"
#include "tests/unit/cluster/carrier.h"

namespace stator::cluster {

class StoredRows {
 public:
  // `rows` outlives this.
  explicit StoredRows(const Rows& rows) : rows_(rows) {}

  api::StoredItemPtr item(std::string_view key) const {
    const std::optional<std::string> value = row(model::RowKind::kItem, key);
    if (!value) return nullptr;
    auto record = model::decode_item_record(key, *value);
    return std::make_shared<const api::StoredItem>(api::StoredItem{std::move(record->item), record->header.item_bytes});
  }

  LockedRead::LockRows lock_rows() const {
    return [this](std::string_view key) { return row(model::RowKind::kLock, key); };
  }

 private:
  std::optional<std::string> row(model::RowKind kind, std::string_view key) const {
    const auto found = rows_.find({kind, std::string(key)});
    return found != rows_.end() ? std::optional(found->second) : std::nullopt;
  }

  const Rows& rows_;
};

}  // namespace stator::cluster
