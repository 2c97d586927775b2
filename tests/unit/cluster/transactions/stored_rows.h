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

class StoredRows final : public api::ItemView {
 public:
  // `rows` outlives this.
  explicit StoredRows(const Rows& rows) : rows_(rows) {}

  api::Result<api::StoredItemPtr> get(std::string_view key) const override {
    const std::optional<std::string> value = row(model::RowKind::kItem, key);
    if (!value) return api::StoredItemPtr();
    auto record = model::decode_item_record(key, *value);
    return std::make_shared<const api::StoredItem>(api::StoredItem{std::move(record->item), record->header.item_bytes});
  }
  api::Result<void> scan(const model::KeyRange&, bool, const Visitor&) const override { return api::internal_error("no get"); }
  api::Result<void> scan_local(const model::KeyRange& range, bool forward, const Visitor& visit) const override {
    return scan(range, forward, visit);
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
