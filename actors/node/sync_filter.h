// SyncFilter selects the replicas that are told of a sync of the items. Turning on one stream causes a sync, which should not
// cost a turn of every replica. Those without progress are still told now and then, because they use the occasion to forget old
// requests. It belongs to the applier's thread.
#pragma once

#include <chrono>
#include <unordered_map>
#include <utility>
#include <vector>

#include "storage/items/item_store.h"

namespace stator::actors {

class SyncFilter {
 public:
  static constexpr std::chrono::seconds kRepeatInterval{2};

  std::vector<storage::SyncedIndex> select(std::vector<storage::SyncedIndex> synced, std::chrono::steady_clock::time_point now) {
    if (now >= repeat_at_) {
      told_.clear();
      repeat_at_ = now + kRepeatInterval;
    }
    std::erase_if(synced, [this](const storage::SyncedIndex& one) {
      const storage::SyncedIndex before = std::exchange(told_[one.replica.partition], one);
      return before.replica == one.replica && before.index == one.index;
    });
    return synced;
  }

 private:
  std::unordered_map<model::PartitionId, storage::SyncedIndex> told_;
  std::chrono::steady_clock::time_point repeat_at_;
};

}  // namespace stator::actors
