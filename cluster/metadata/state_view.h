// StateView: a state of group 0 as operations and access control see it. It borrows the state and the counts. Pure.
#pragma once

#include "api/view.h"
#include "cluster/metadata/cluster_state.h"
#include "cluster/metadata/metadata_machine.h"
#include "model/index.h"

namespace stator::cluster {

class StateView final : public api::TableView {
 public:
  StateView(const ClusterState& state, const PartitionCounts& counts, uint64_t stream_retention_micros,
            bool spaces_ttl_changes = true, const model::MasterKeys* master_keys = nullptr)
      : state_(state),
        counts_(counts),
        stream_retention_micros_(stream_retention_micros),
        spaces_ttl_changes_(spaces_ttl_changes),
        master_keys_(master_keys) {}
  // For those who read no counts: they are zeros.
  explicit StateView(const ClusterState& state) : StateView(state, no_counts(), model::kStreamRetentionMicros) {}
  uint64_t stream_retention_micros() const override { return stream_retention_micros_; }
  bool spaces_ttl_changes() const override { return spaces_ttl_changes_; }
  const model::MasterKeys* master_keys() const override { return master_keys_; }
  const model::Table* find(std::string_view name) const override { return state_.find(name); }
  model::TableCounts counts(const model::Table& table) const override {
    model::TableCounts sum;
    for (const Partition* partition : state_.partitions_of(table.id)) {
      const model::TableCounts counts = counts_(partition->id).items;
      sum.items += counts.items;
      sum.bytes += counts.bytes;
    }
    return sum;
  }
  // A global index's entries are the items of a table of its own, a local one's lie beside the table's items.
  model::TableCounts index_counts(const model::Table& table, uint16_t number) const override {
    if (const model::GlobalIndex* index = table.find_global(number)) {
      const model::Table* entries = state_.find(model::index_table_name(table.name, index->name));
      return entries ? counts(*entries) : model::TableCounts{};
    }
    model::TableCounts sum;
    for (const Partition* partition : state_.partitions_of(table.id)) {
      const model::TableCounts counts = model::find_counts(counts_(partition->id).local_indexes, number);
      sum.items += counts.items;
      sum.bytes += counts.bytes;
    }
    return sum;
  }
  void list(std::string_view after, const std::function<bool(const model::Table&)>& visit) const override {
    for (auto it = state_.tables.upper_bound(after); it != state_.tables.end() && visit(it->second); ++it) {
    }
  }
  const std::string* document(const model::DocumentId& id) const override { return state_.documents.find(id); }
  void list_documents(model::DocumentKind kind, std::string_view after, const DocumentVisitor& visit) const override {
    state_.documents.list(kind, after, visit);
  }
  void list_subset(api::TableSubset subset, std::string_view after, const TableVisitor& visit) const override {
    state_.tables.list_subset(subset, after, visit);
  }
  void list_indexed(const api::DocumentKey& key, std::string_view after, const DocumentVisitor& visit) const override {
    state_.documents.list_indexed(key, after, visit);
  }
  api::DocumentTotals totals(const api::DocumentKey& key) const override { return state_.documents.totals(key); }

 private:
  static const PartitionCounts& no_counts() {
    static const PartitionCounts none = [](model::PartitionId) { return model::PartitionTotals{}; };
    return none;
  }

  const ClusterState& state_;
  const PartitionCounts& counts_;
  const uint64_t stream_retention_micros_;
  const bool spaces_ttl_changes_;
  const model::MasterKeys* const master_keys_;
};

}  // namespace stator::cluster
