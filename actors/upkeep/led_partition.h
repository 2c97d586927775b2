// LedPartition: what the tasks of a partition's upkeep (partition_upkeep.h) know about the partition, and the parts of the node
// that they use. It is a plain value: the leader keeps one up to date, and work on a reader's thread gets a copy.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "actors/replica/replica_input.h"
#include "actors/upkeep/standstill_watch.h"
#include "api/internal/load_rows.h"
#include "api/internal/transaction_step.h"
#include "cluster/replica/replica.h"
#include "model/table.h"
#include "net/gateway/dispatcher.h"
#include "os/background_budget.h"
#include "os/work_waits.h"
#include "storage/engine/reader_pool.h"
#include "storage/items/item_store.h"

namespace stator::storage {
class ChangeLog;
class VectorCaches;
}  // namespace stator::storage

namespace stator::actors {

class LaneServices;

inline constexpr size_t kUpkeepRows = 256;  // of marks; of what expires: cluster/items/sweep_plan.h
inline constexpr size_t kUpkeepBytes = 1024 * 1024;
// Between two tries of a step that failed.
inline constexpr std::chrono::milliseconds kUpkeepPause{100};

using AskTransaction = std::function<void(api::TransactionPhase, std::shared_ptr<const api::TransactionNames>,
                                          std::vector<api::LockName>, net::Done)>;

// The node's parts that upkeep works with. All outlive it.
struct UpkeepServices {
  storage::ItemStore& items;
  storage::ReaderPool& readers;
  const StandstillWatch& standstill;
  // Takes entries to the partitions of indexes, and what was found out to group 0.
  std::function<void(api::RequestPtr, net::Done)> write_indexes;
  std::function<void(std::shared_ptr<api::Request>, net::Done)> tell_tables;
  os::BackgroundBudget* background;
  // Items that a build of an index has read, and those of them that it skipped: an attribute cannot be the index's key.
  std::function<void(uint64_t read, uint64_t skipped)> build_read;
  // Whether this node's clock is good enough to say that an item's time has come.
  std::function<bool()> trusts_clock;
  std::chrono::milliseconds sweep_interval{1000};
  uint64_t stream_retention_micros = model::kStreamRetentionMicros;
  std::function<bool()> keeps_stream_records = [] { return false; };  // as in NodeContext
  // Takes steps of transactions to other partitions. The lock of a transaction whose node did not end it was ended.
  AskTransaction ask_transaction = {};
  std::function<void()> lock_settled = {};
  std::function<std::chrono::milliseconds(std::string_view table)> index_lag = {};  // as in NodeOptions
  std::function<bool(std::string_view table)> holds_expiry = {};                    // likewise
  // For global tables.
  LaneServices* lanes = nullptr;
  const storage::ChangeLog* changes = nullptr;
  // Takes the entries that a build has made to the partitions of their index (row_sender.h).
  std::function<void(const api::LoadRowsRequest&, net::Done)> load_entries = {};
  storage::VectorCaches* vectors = nullptr;
  os::WorkWaits* waits = nullptr;
  // For rows on their way to indexes and to other regions. They are separate, so that a lost region cannot hold up indexes.
  std::shared_ptr<os::MemoryQueue> index_memory = nullptr, lane_memory = nullptr;
};

struct LedPartition {
  const UpkeepServices& services;
  const model::PartitionId id;
  const std::shared_ptr<ReplicaMailbox> mailbox;

  bool serving = false;
  std::shared_ptr<const model::Table> table = nullptr;  // null until this replica serves
  model::SpaceId space = {};
  raft::Index applied = 0;
  raft::Index captured = 0;                // writes after this one were evaluated with `table`
  model::Stamp floor = {};                 // of a global table
  bool split_unrecorded = false;           // the partition has split, and group 0 does not know it yet
  os::MemoryLease* step_memory = nullptr;  // in the copy of a step that sends rows, until it returns its result
};

}  // namespace stator::actors
