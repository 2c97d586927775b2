// Store: one data folder opened whole: lock and format, the pass over the write-ahead logs, log and items,
// and what each replica can be restarted from. After it, wire a Committer to log() and an Applier to items().
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/engine/lost_rows.h"
#include "storage/files/env_staged.h"
#include "storage/items/change_log.h"
#include "storage/items/item_store.h"
#include "storage/files/layout.h"
#include "storage/log/log_store.h"
#include "storage/files/observer.h"
#include "storage/files/wal_check.h"

namespace stator::storage {

struct StoreOptions {
  EngineOptions log = log_engine_options();
  EngineOptions items = items_engine_options();
  ChangeLogOptions changes = {};
  StripeOptions stripes = {};               // of items, whose sizes above are totals
  uint32_t new_format = kDataFormatStriped;  // of a folder that has no store yet; tests also make older ones
  bool defer_changes = false;                // nothing reaches the disk before commit(), since the caller has more to check
};

// A replica as the disk remembers it. Apply the log from state->applied.index + 1 (or base.index + 1) up to
// min(commit, log.last).
struct RecoveredReplica {
  ReplicaAddress address;
  // None: its state is in items/, its log is not begun yet: a crash came between the birth in items/ (the
  // right half of a split, a new group) and the reset. Begin it at state->applied, with items_synced the
  // same, after an ItemStore::sync(). last below state->applied.index: the same, between a snapshot's switch
  // in items/ and the reset of log/.
  std::optional<LogState> log;
  // None: nothing was applied yet.
  std::optional<PartitionState> state;
  bool rows_behind = false;  // only after salvage(): items/ lacks entries that had been synced there
};

// Thread-safe as its parts are.
class Store {
 public:
  // Changes no file unless it succeeds. Requires that `files` and `observer` outlive the store. Beside what DataFolder,
  // wal_check and the engines answer:
  //   kLogDamaged   log/ lost synced entries. The store counts as wiped. A node with a healthy quorum
  //                 elsewhere may call wipe_data_folder() and rejoin as a new incarnation; a cluster of one
  //                 stops here.
  //   kCorruption   items/ is behind what log/ says is synced there.
  static Result<std::unique_ptr<Store>> open(FileSystem& files, const std::string& path,
                                             const StoreOptions& options = {},
                                             StorageObserver& observer = no_observer());
  // Opens what is left of a damaged store, for reading, and changes no file. Tells the observer of the damage that it meets, with
  // kLogDamaged if the Raft log may end early. Reads of items pass over damage, and add it to lost_rows().
  static Result<std::unique_ptr<Store>> salvage(FileSystem& files, const std::string& path, StorageObserver& observer,
                                                StoreOptions options = {});
  // See StoreOptions::defer_changes. Until then nothing is durable, whatever a sync says. May be repeated.
  Result<void> commit();
  // Flushes both databases, so that the next open replays nothing. Stop the committer and the applier first.
  Result<void> close();

  LogStore& log() { return *log_; }
  ItemStore& items() { return *items_; }
  ChangeLog& changes() { return *changes_; }
  const LostRows& lost_rows() const { return *lost_rows_; }
  LostRows& lost_rows() { return *lost_rows_; }
  DataFolder& folder() { return *folder_; }
  // As found at the open, sorted by address.
  const std::vector<RecoveredReplica>& recovered() const { return recovered_; }
  // A replica as the store has it now. For one that nobody writes to at the moment: it is not open.
  Result<RecoveredReplica> replica(ReplicaAddress address) const;
  // What the pass over the write-ahead logs found.
  const WalReport& log_report() const { return log_report_; }
  const WalReport& items_report() const { return items_->engine().report(); }

 private:
  static constexpr const char* kLogDamagedRemedy =
      ". Votes and log entries that this node acknowledged are lost, so it must not keep its old identity";
  // How much damage is tolerated. Each includes those before it.
  enum class Salvage : uint8_t { kNone, kTablesAndLog, kManifests, kStripesAsTheyAre };

  Store(FileSystem& files, Salvage salvage) : files_(files), salvage_(salvage) {}
  Result<void> open_parts(const std::string& path, const StoreOptions& options, StorageObserver& observer);
  Result<std::unique_ptr<LogStore>> open_log(const EngineOptions& options, StorageObserver& observer);
  Result<void> open_items(StoreOptions options, StorageObserver& observer);
  Result<void> open_changes(const ChangeLogOptions& options, bool trims_recorded, StorageObserver& observer);
  static Error as_log_damage(Error error);
  Result<void> match_incarnation();
  Result<void> recover(StorageObserver& observer);
  // store_salvage.cpp
  Result<void> rebuild_manifests(size_t stripes, StorageObserver& observer);
  Result<std::unique_ptr<LogStore>> empty_log(const EngineOptions& options);

  StagedFiles files_;
  const Salvage salvage_;
  std::unique_ptr<FileSystem> empty_files_;  // of empty_log()
  std::unique_ptr<DataFolder> folder_;
  std::unique_ptr<LostRows> lost_rows_;
  std::unique_ptr<LogStore> log_;
  std::unique_ptr<ItemStore> items_;
  std::unique_ptr<ChangeLog> changes_;
  std::vector<RecoveredReplica> recovered_;
  WalReport log_report_;
};

}  // namespace stator::storage
