// PartitionMap: where a key goes: tables by name, and of each its partitions in order of their ranges. Made from
// what group 0 holds, and immutable once published; the next one is made from a copy, at the price of what changed.
// Routing is a lookup in it, on the thread that has the request (docs/internals/life_of_a_put.md). Pure; any thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/operations/shared/records.h"
#include "cluster/metadata/cluster_state.h"
#include "cluster/log/partition.h"
#include "model/shared_map.h"
#include "model/table.h"

namespace stator::cluster {

struct TableRoute {
  std::shared_ptr<const model::Table> table;
  std::vector<std::shared_ptr<const Partition>> partitions;  // in order of their ranges, which cover all keys

  // The partition that holds the key.
  const Partition& at(std::string_view key) const;
  // The partitions that hold some of `range`, in the order in which a page reads them.
  std::vector<std::shared_ptr<const Partition>> within(const model::KeyRange& range, bool forward) const;
};

class PartitionMap {
 public:
  PartitionMap() = default;
  explicit PartitionMap(const ClusterState& state) { update(state); }
  void update(const ClusterState& state);

  // Null where there is no such table.
  const TableRoute* find(std::string_view table) const { return routes_.get(table); }
  // The table that has, or had, the stream of that label; it may be deleted by now. Null: none. Without a label: the table itself,
  // which backups read.
  const TableRoute* find_stream(std::string_view table, std::string_view label) const;
  // Null where there is no such partition (any more).
  std::shared_ptr<const Partition> find(model::PartitionId partition) const { return partitions_.share(partition); }
  const PartitionSet& partitions() const { return partitions_; }
  uint32_t active_version() const { return active_version_; }

  // Tables whose encryption key cannot be used (api/operations/shared/encryption_keys.h), by name: clients get none of their
  // items. Nearly always there is none.
  using KeyState = access::EncryptionKeyRecord::State;
  struct Lock {
    std::string key;  // its id
    KeyState state = KeyState::kDisabled;
  };
  const std::map<std::string, Lock, std::less<>>& locked() const { return locked_; }

 private:
  void follow_keys(const ClusterState& state);
  void lock(const std::string& name, const model::Table* table);

  uint32_t active_version_ = kLogFormatVersionMin;
  TableSet tables_;  // those that routes_ is of, as are the next
  PartitionSet partitions_;
  model::SharedMap<std::string, TableRoute> routes_;
  DocumentSet documents_;  // that the next two are of
  std::map<std::string, KeyState> unusable_keys_;
  std::map<std::string, Lock, std::less<>> locked_;
};

}  // namespace stator::cluster
