// RowLoader: loads rows for writes, and sends them to the replica. Large rows come a few at a time, so that the replica is done
// with them before the next ones take memory. The driver sets its fields; after that any thread may use it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "actors/replica/replica_input.h"
#include "actors/replica/row_memory.h"
#include "storage/engine/reader_pool.h"
#include "storage/items/item_store.h"

namespace stator::actors {

struct RowLoader : std::enable_shared_from_this<RowLoader> {
  using Loads = std::vector<cluster::RowLoad>;
  enum class Place : uint8_t { kInTurn, kReader, kDiskReader };

  RowLoader(const storage::ItemStore& store, storage::ReaderPool& pool, RowMemory rows)
      : items(store), readers(pool), memory(std::move(rows)) {}

  // Leaves in `loads` what is still to be done. Only a disk reader waits for the disk. Rows that a turn loads do not
  // wake the actor: the caller takes them from the mailbox, or wakes it.
  void run(Loads& loads, Place place) const;
  void submit(Loads loads, Place place) const;

  const storage::ItemStore& items;
  storage::ReaderPool& readers;
  const RowMemory memory;
  model::PartitionId partition;
  model::SpaceId space;
  model::TableId table;
  bool tombstones = false;
  std::set<uint64_t> required;  // the loads that are not refused for lack of memory
  std::shared_ptr<ReplicaMailbox> mailbox;
  std::function<void(Loads)> load_rest;  // runs in a turn of the replica
};

}  // namespace stator::actors
