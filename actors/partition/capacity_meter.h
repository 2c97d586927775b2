// CapacityMeter: counts what the tables that scale by themselves consume on this node (api/scaling/scalable_target.h). Any
// thread; takes one lock, and none while there are no such tables.
#pragma once

#include <atomic>
#include <map>
#include <set>

#include "api/operations/items/write_cost.h"
#include "cluster/wire/capacity_use.h"
#include "os/mutex.h"

namespace stator::actors {

class CapacityMeter {
 public:
  // Whose capacity is counted from now on. What others used is forgotten.
  void watch(const std::set<model::TableId>& tables) {
    const os::MutexLock lock(mutex_);
    std::erase_if(tables_, [&](const auto& one) { return !tables.contains(one.first); });
    for (const model::TableId table : tables) tables_.try_emplace(table);
    any_.store(!tables_.empty(), std::memory_order_relaxed);
  }
  bool watches(model::TableId table) const {
    if (!any()) return false;
    const os::MutexLock lock(mutex_);
    return tables_.contains(table);
  }

  // Nothing where the table is not watched.
  void add_read(cluster::CapacityOwner owner, uint64_t half_units) {
    if (!any()) return;
    const os::MutexLock lock(mutex_);
    if (const auto table = tables_.find(owner.table); table != tables_.end()) table->second[owner.index].read += half_units;
  }
  void add_write(model::TableId id, const api::WriteCost& cost) {
    if (!any()) return;
    const os::MutexLock lock(mutex_);
    const auto table = tables_.find(id);
    if (table == tables_.end()) return;
    table->second[0].write += cost.table;
    for (const auto& [index, half_units] : cost.indexes) table->second[index].write += half_units;
  }

  cluster::CapacityUses uses() const {
    const os::MutexLock lock(mutex_);
    cluster::CapacityUses out;
    for (const auto& [id, table] : tables_) {
      for (const auto& [index, used] : table) out.push_back({{id, index}, used.read, used.write});
    }
    return out;
  }

 private:
  struct HalfUnits {
    uint64_t read = 0;
    uint64_t write = 0;
  };

  bool any() const { return any_.load(std::memory_order_relaxed); }

  std::atomic<bool> any_{false};
  mutable os::Mutex mutex_;
  std::map<model::TableId, std::map<uint16_t, HalfUnits>> tables_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
