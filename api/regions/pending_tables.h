// PendingTables: a view for evaluating a request on top of changes that are not stored yet. Pure.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/view.h"

namespace stator::api {

// The tables with `documents` applied, and with `table` in the place of the one of its name.
class PendingTables final : public TableView {
 public:
  PendingTables(const TableView& stored, const model::Table& table, const std::vector<model::DocumentChange>& documents)
      : stored_(stored), table_(table), documents_(documents) {}
  const model::Table* find(std::string_view name) const override { return name == table_.name ? &table_ : stored_.find(name); }
  model::TableCounts counts(const model::Table& table) const override { return stored_.counts(table); }
  model::TableCounts index_counts(const model::Table& table, uint16_t number) const override {
    return stored_.index_counts(table, number);
  }
  uint64_t stream_retention_micros() const override { return stored_.stream_retention_micros(); }
  void list(std::string_view after, const std::function<bool(const model::Table&)>& visit) const override {
    stored_.list(after, visit);
  }
  const std::string* document(const model::DocumentId& id) const override {
    const auto changed = std::ranges::find(documents_, id, &model::DocumentChange::id);
    if (changed == documents_.end()) return stored_.document(id);
    return changed->value ? &*changed->value : nullptr;
  }
  void list_documents(model::DocumentKind kind, std::string_view after, const DocumentVisitor& visit) const override {
    stored_.list_documents(kind, after, visit);
  }
  void list_subset(TableSubset subset, std::string_view after, const TableVisitor& visit) const override {
    stored_.list_subset(subset, after, visit);
  }
  void list_indexed(const DocumentKey& key, std::string_view after, const DocumentVisitor& visit) const override {
    stored_.list_indexed(key, after, visit);
  }
  DocumentTotals totals(const DocumentKey& key) const override { return stored_.totals(key); }

 private:
  const TableView& stored_;
  const model::Table& table_;
  const std::vector<model::DocumentChange>& documents_;
};

}  // namespace stator::api
