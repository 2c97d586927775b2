// Tables and partitions, and their look-ups kept with them.
#include "cluster/metadata/directory.h"

#include <algorithm>

namespace stator::cluster {
namespace {

void count(const Partition& partition, NodeLoads& loads, bool add) {
  for (const ReplicaPlace& place : partition.replicas) {
    if (place.leaving) continue;
    NodeLoad& load = loads[place.node];
    const bool leads = place.id == partition.first_leader;
    load.replicas = add ? load.replicas + 1 : load.replicas - 1;
    if (leads) load.leaders = add ? load.leaders + 1 : load.leaders - 1;
    if (load == NodeLoad{}) loads.erase(place.node);
  }
}

}  // namespace

const model::Table* TableSet::find(model::TableId id) const {
  const std::string* name = names_.get(id);
  return name ? by_name_.get(*name) : nullptr;
}

void TableSet::put(model::Table table) {
  const std::string* name = names_.get(table.id);
  if (!name || *name != table.name) {
    erase(table.id);
    names_.insert_or_assign(table.id, table.name);
  }
  for (size_t i = 0; i < subsets_.size(); ++i) {
    if (!api::is_in_subset(table, static_cast<api::TableSubset>(i))) {
      subsets_[i].erase(table.name);
    } else if (!subsets_[i].contains(table.name)) {
      subsets_[i].insert_or_assign(table.name, true);
    }
  }
  std::string key = table.name;
  by_name_.insert_or_assign(std::move(key), std::move(table));
}

void TableSet::erase(model::TableId id) {
  const std::string* name = names_.get(id);
  if (!name) return;
  by_name_.erase(*name);
  for (auto& names : subsets_) names.erase(*name);
  names_.erase(id);
}

void TableSet::list_subset(api::TableSubset subset, std::string_view after, const api::TableView::TableVisitor& visit) const {
  const auto& names = subsets_.at(static_cast<size_t>(subset));
  for (auto name = names.upper_bound(after); name != names.end(); ++name) {
    if (!visit(by_name_.at(name->first))) return;
  }
}

std::vector<const model::Table*> TableSet::subset(api::TableSubset subset) const {
  std::vector<const model::Table*> tables;
  for (const auto& name : subsets_.at(static_cast<size_t>(subset))) tables.push_back(&by_name_.at(name.first));
  return tables;
}

std::vector<const Partition*> PartitionSet::of(model::TableId table) const {
  std::vector<const Partition*> found;
  const std::vector<model::PartitionId>* ids = by_table_.get(table);
  if (!ids) return found;
  for (model::PartitionId id : *ids) found.push_back(by_id_.get(id));
  std::sort(found.begin(), found.end(), [](const Partition* a, const Partition* b) { return a->range.from < b->range.from; });
  return found;
}

void PartitionSet::put(Partition partition) {
  const Partition* before = by_id_.get(partition.id);
  if (before && before->table != partition.table) {
    erase(partition.id);
    before = nullptr;
  }
  if (before) {
    count(*before, loads_, false);
  } else {
    const std::vector<model::PartitionId>* ids = by_table_.get(partition.table);
    std::vector<model::PartitionId> more = ids ? *ids : std::vector<model::PartitionId>{};
    more.push_back(partition.id);
    by_table_.insert_or_assign(partition.table, std::move(more));
  }
  count(partition, loads_, true);
  const model::PartitionId id = partition.id;
  by_id_.insert_or_assign(id, std::move(partition));
}

void PartitionSet::erase(model::PartitionId id) {
  const std::shared_ptr<const Partition> gone = by_id_.share(id);
  if (!gone) return;
  count(*gone, loads_, false);
  std::vector<model::PartitionId> rest = by_table_.at(gone->table);
  std::erase(rest, id);
  if (rest.empty()) {
    by_table_.erase(gone->table);
  } else {
    by_table_.insert_or_assign(gone->table, std::move(rest));
  }
  by_id_.erase(id);
}

void DocumentSet::list(model::DocumentKind kind, std::string_view after, const api::TableView::DocumentVisitor& visit) const {
  const model::DocumentId from{kind, std::string(after)};
  auto document = after.empty() ? by_id_.lower_bound(from) : by_id_.upper_bound(from);
  for (; document != by_id_.end() && document->first.kind == kind; ++document) {
    if (!visit(document->first.name, document->second)) return;
  }
}

void DocumentSet::list_indexed(const api::DocumentKey& key, std::string_view after,
                               const api::TableView::DocumentVisitor& visit) const {
  auto entry = entries_.upper_bound(api::DocumentEntry{key, 0, std::string(after)});
  for (; entry != entries_.end() && entry->first.key == key; ++entry) {
    if (!visit(entry->first.name, by_id_.at(model::DocumentId{key.kind, entry->first.name}))) return;
  }
}

api::DocumentTotals DocumentSet::totals(const api::DocumentKey& key) const {
  const api::DocumentTotals* found = totals_.get(key);
  return found != nullptr ? *found : api::DocumentTotals{};
}

void DocumentSet::add_to_indexes(const model::DocumentId& id, const std::string& document) {
  const size_t bytes = model::document_bytes(id.name, document);
  bytes_ += bytes;
  for (api::DocumentEntry& entry : api::index_entries(id, document)) {
    const api::DocumentTotals before = totals(entry.key);
    totals_.insert_or_assign(entry.key, {before.count + 1, before.bytes + bytes});
    entries_.insert_or_assign(std::move(entry), true);
  }
}

void DocumentSet::remove_from_indexes(const model::DocumentId& id, const std::string& document) {
  const size_t bytes = model::document_bytes(id.name, document);
  bytes_ -= bytes;
  for (const api::DocumentEntry& entry : api::index_entries(id, document)) {
    const bool erased = entries_.erase(entry);
    STATOR_ASSERT(erased, "a document always has the same index entries");
    if (const api::DocumentTotals before = totals(entry.key); before.count == 1) {
      totals_.erase(entry.key);
    } else {
      totals_.insert_or_assign(entry.key, {before.count - 1, before.bytes - bytes});
    }
  }
}

void DocumentSet::apply(const model::DocumentChange& change) {
  if (const std::string* before = by_id_.get(change.id)) remove_from_indexes(change.id, *before);
  if (!change.value) {
    by_id_.erase(change.id);
    return;
  }
  add_to_indexes(change.id, *change.value);
  by_id_.insert_or_assign(change.id, *change.value);
}

}  // namespace stator::cluster
