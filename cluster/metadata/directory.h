// What group 0 knows of tables and partitions, with the look-ups that others need of it. Copies share what is the same in them
// (model/shared_map.h), so a state with tens of thousands is copied and changed at the price of the change. Plain values; pure.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/view.h"
#include "cluster/log/partition.h"
#include "model/document.h"
#include "model/ids.h"
#include "model/shared_map.h"
#include "model/table.h"

namespace stator::cluster {

// Tables by name.
class TableSet {
 public:
  using Map = model::SharedMap<std::string, model::Table>;
  using const_iterator = Map::const_iterator;
  using iterator = const_iterator;
  using value_type = Map::value_type;

  const_iterator begin() const { return by_name_.begin(); }
  const_iterator end() const { return by_name_.end(); }
  const_iterator upper_bound(std::string_view name) const { return by_name_.upper_bound(name); }
  size_t size() const { return by_name_.size(); }
  bool empty() const { return by_name_.empty(); }
  // Null where there is none.
  const model::Table* find(std::string_view name) const { return by_name_.get(name); }
  const model::Table* find(model::TableId id) const;
  std::shared_ptr<const model::Table> share(std::string_view name) const { return by_name_.share(name); }
  void list_subset(api::TableSubset subset, std::string_view after, const api::TableView::TableVisitor& visit) const;
  std::vector<const model::Table*> subset(api::TableSubset subset) const;
  const Map& by_name() const { return by_name_; }
  bool operator==(const TableSet& other) const { return by_name_ == other.by_name_; }

  // New, or in the place of the one with its id.
  void put(model::Table table);
  void erase(model::TableId id);

 private:
  Map by_name_;
  model::SharedMap<model::TableId, std::string> names_;
  std::array<model::SharedMap<std::string, bool>, api::kTableSubsets> subsets_;  // sets of names
};

// What a node has to do: places that stay, and those of them that are to lead.
struct NodeLoad {
  size_t replicas = 0;
  size_t leaders = 0;
  bool operator==(const NodeLoad&) const = default;
};
using NodeLoads = std::map<model::NodeId, NodeLoad>;

// Partitions by id.
class PartitionSet {
 public:
  using Map = model::SharedMap<model::PartitionId, Partition>;
  using const_iterator = Map::const_iterator;
  using iterator = const_iterator;
  using value_type = Map::value_type;

  const_iterator begin() const { return by_id_.begin(); }
  const_iterator end() const { return by_id_.end(); }
  const_iterator find(model::PartitionId id) const { return by_id_.find(id); }
  bool contains(model::PartitionId id) const { return by_id_.contains(id); }
  const Partition& at(model::PartitionId id) const { return by_id_.at(id); }
  size_t size() const { return by_id_.size(); }
  bool empty() const { return by_id_.empty(); }
  // Null where there is none.
  const Partition* get(model::PartitionId id) const { return by_id_.get(id); }
  std::shared_ptr<const Partition> share(model::PartitionId id) const { return by_id_.share(id); }
  const Map& by_id() const { return by_id_; }
  bool operator==(const PartitionSet& other) const { return by_id_ == other.by_id_; }

  // A table's, in order of their ranges.
  std::vector<const Partition*> of(model::TableId table) const;
  const NodeLoads& loads() const { return loads_; }

  // New, or in the place of the one with its id.
  void put(Partition partition);
  void erase(model::PartitionId id);

 private:
  Map by_id_;
  model::SharedMap<model::TableId, std::vector<model::PartitionId>> by_table_;
  NodeLoads loads_;  // of nodes that have any
};

// What group 0 keeps for other features than tables.
class DocumentSet {
 public:
  using Map = model::SharedMap<model::DocumentId, std::string>;

  // Null where there is none.
  const std::string* find(const model::DocumentId& id) const { return by_id_.get(id); }
  // Those of one kind, in order of name from the first above `after` on, until `visit` returns false.
  void list(model::DocumentKind kind, std::string_view after, const api::TableView::DocumentVisitor& visit) const;
  void list_indexed(const api::DocumentKey& key, std::string_view after, const api::TableView::DocumentVisitor& visit) const;
  api::DocumentTotals totals(const api::DocumentKey& key) const;
  const Map& by_id() const { return by_id_; }
  size_t bytes() const { return bytes_; }  // names and values
  bool operator==(const DocumentSet& other) const { return by_id_ == other.by_id_; }

  void apply(const model::DocumentChange& change);

 private:
  void add_to_indexes(const model::DocumentId& id, const std::string& document);
  void remove_from_indexes(const model::DocumentId& id, const std::string& document);

  Map by_id_;
  model::SharedMap<api::DocumentEntry, bool> entries_;  // a set
  model::SharedMap<api::DocumentKey, api::DocumentTotals> totals_;
  size_t bytes_ = 0;
};

}  // namespace stator::cluster
