// Lookups in the partition map.
#include "cluster/metadata/partition_map.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/assert.h"

namespace stator::cluster {

void PartitionMap::update(const ClusterState& state) {
  std::set<model::TableId> changed;
  TableSet::Map::differences(tables_.by_name(), state.tables.by_name(),
                             [&](const std::string& name, const model::Table*, const model::Table* table) {
                               lock(name, table);
                               if (table) {
                                 changed.insert(table->id);
                               } else {
                                 routes_.erase(name);
                               }
                             });
  PartitionSet::Map::differences(partitions_.by_id(), state.partitions.by_id(),
                                 [&](model::PartitionId, const Partition* before, const Partition* after) {
                                   changed.insert((after ? after : before)->table);
                                 });
  for (model::TableId id : changed) {
    const model::Table* table = state.find(id);
    if (!table) continue;
    TableRoute route{state.tables.share(table->name), {}};
    for (const Partition* partition : state.partitions_of(id)) route.partitions.push_back(state.partitions.share(partition->id));
    STATOR_ASSERT(!route.partitions.empty(), "a table has partitions");
    routes_.insert_or_assign(table->name, std::move(route));
  }
  active_version_ = state.active_version;
  tables_ = state.tables;
  partitions_ = state.partitions;
  follow_keys(state);
}

// The table as it is by now; null: it is gone.
void PartitionMap::lock(const std::string& name, const model::Table* table) {
  if (!locked_.empty()) locked_.erase(name);
  if (!table || unusable_keys_.empty()) return;
  const auto key = unusable_keys_.find(table->kms_key);
  if (key != unusable_keys_.end()) locked_.insert_or_assign(name, Lock{key->first, key->second});
}

void PartitionMap::follow_keys(const ClusterState& state) {
  bool changed = false;
  DocumentSet::Map::differences(documents_.by_id(), state.documents.by_id(),
                                [&](const model::DocumentId& id, const std::string*, const std::string* text) {
                                  if (id.kind != model::DocumentKind::kEncryptionKey) return;
                                  changed = true;
                                  unusable_keys_.erase(id.name);
                                  if (!text) return;
                                  const auto key = access::decode_encryption_key(*text);
                                  if (!key.usable()) unusable_keys_.emplace(id.name, key.state);
                                });
  documents_ = state.documents;
  if (!changed) return;
  locked_.clear();
  for (const auto& [name, table] : state.tables) lock(name, &table);
}

const TableRoute* PartitionMap::find_stream(std::string_view table, std::string_view label) const {
  if (label.empty()) return find(table);
  const auto has_stream = [&](const model::Table& one) {
    return std::any_of(one.streams.begin(), one.streams.end(),
                       [&](const model::Stream& stream) { return stream.label() == label; });
  };
  const TableRoute* route = find(table);
  if (route && has_stream(*route->table)) return route;
  // The names of its deleted predecessors begin with its own and a slash.
  const std::string prefix = std::string(table) + "/";
  for (auto other = routes_.upper_bound(prefix); other != routes_.end() && other->first.starts_with(prefix); ++other) {
    if (other->second.table->deleted != model::Stamp{} && has_stream(*other->second.table)) return &other->second;
  }
  return nullptr;
}

const Partition& TableRoute::at(std::string_view key) const {
  auto it =
      std::upper_bound(partitions.begin(), partitions.end(), key,
                       [](std::string_view k, const auto& partition) { return k < partition->range.from; });
  STATOR_ASSERT(it != partitions.begin(), "the first partition begins at the first key");
  const Partition& partition = **std::prev(it);
  STATOR_ASSERT(partition.range.contains(key), "ranges leave no gap");
  return partition;
}

std::vector<std::shared_ptr<const Partition>> TableRoute::within(const model::KeyRange& range,
                                                                 bool forward) const {
  std::vector<std::shared_ptr<const Partition>> found;
  for (const auto& partition : partitions) {
    if (model::intersect(partition->range, range)) found.push_back(partition);
  }
  if (!forward) std::reverse(found.begin(), found.end());
  return found;
}

}  // namespace stator::cluster
