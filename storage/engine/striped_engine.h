// StripedEngine: up to eight LevelDBs, the stripes, that are written and recovered as if they were one (stripes.h says which has
// a row). Each has fewer levels than a single one would, so a row is rewritten less often, and they can be written and compacted
// side by side.
//
// After a crash the stripes together hold a prefix of the writes, each write whole:
//   - Writes are numbered, and each ends with its number in every stripe. The next one begins when all stripes have it.
//   - Before a stripe turns a memory table into a table file, the write-ahead logs of all stripes are synced. So no stripe has a
//     write in a table that another one can lose.
//   - Opening cuts all write-ahead logs after the last write that every stripe has.
// A store with one stripe needs none of this, and has the format of data folders 1 and 2. Thread-safe.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "os/mutex.h"
#include "storage/engine/engine.h"
#include "storage/engine/open_snapshots.h"
#include "storage/engine/stripes.h"
#include "storage/files/wal_check.h"

namespace stator::storage {

struct CompactionNeed;
class CompactionScheduler;
class DiscardedBlocks;
class EmptyRanges;
class ForkJoin;
class ScanWaste;
class Stripe;
class WalGroup;

struct StripeOptions {
  size_t count = kStripesMax;  // of a new store; an existing one keeps its own
  size_t writers = 1;          // so many stripes are written, and compacted, at a time
  // For salvage: opens the stripes as they are, without cutting them to a common write. Those that lack writes of the others are
  // added to EngineOptions::lost_rows.
  bool as_they_are = false;
};

// The folders of the stripes that exist at `path`; at least that one.
std::vector<std::string> stripe_paths(FileSystem& files, const std::string& path);

class StripedEngine {
 public:
  // Checks the write-ahead logs (wal_check.h), and creates the stripes where there are none. The sizes in `totals` are divided
  // among them. REQUIRES: the folder `path` exists; `files` and `observer` outlive the engine.
  static Result<std::unique_ptr<StripedEngine>> open(FileSystem& files, const std::string& path, const EngineOptions& totals,
                                                     StripeOptions options, StorageObserver& observer = no_observer());
  ~StripedEngine();
  StripedEngine(const StripedEngine&) = delete;
  StripedEngine& operator=(const StripedEngine&) = delete;

  size_t stripes() const { return engines_.size(); }
  // For reading and for its files. Writes go through write().
  Engine& stripe(size_t number) const { return *engines_[number]; }
  // What scans have learned about its dead entries (stripe_cursor.h).
  EmptyRanges& empty_ranges(size_t stripe) const;
  ScanWaste& scan_waste(size_t stripe) const;
  DiscardedBlocks& discarded_blocks(size_t stripe) const;
  // The stripes share one block cache.
  void empty_block_cache() const { engines_.front()->empty_block_cache(); }
  TableCache& table_cache() const { return *table_cache_; }
  // What the check of the write-ahead logs found, in all stripes.
  const WalReport& report() const { return report_; }

  // Atomic after a crash, but readers may see a part of it while it runs. Not synced. Once a stripe has failed, every call
  // returns kHandleFailed.
  Result<void> write(StripedBatch& batch);
  // Makes all earlier writes durable.
  Result<void> sync();
  // Writes the memory tables of these stripes to table files, one after the other. Each frees its log before the next begins,
  // and counts as one of the stripes that compact, so that spare_bytes() holds.
  Result<void> flush_in_turn(StripeRange stripes);
  // The free disk space less what the stripes that compact at the same time may need; 0 if they might run out, which would fail
  // the engine. `dead_bytes` says how much of a stripe's tables every compaction would drop.
  uint64_t spare_bytes(const std::function<uint64_t(size_t stripe)>& dead_bytes = nullptr) const;
  // Whether the store has grown so much that the next start would give new table files larger blocks.
  bool would_choose_larger_blocks() const;
  // See CompactionScheduler::spread_writes_until().
  void spread_table_writes_until(std::chrono::steady_clock::time_point end);
  // The following are Engine's, over all stripes.
  Result<void> flush();
  std::optional<Error> failure() const;
  int level0_files() const;  // of the stripe that has most
  std::vector<Engine::Level> levels() const;
  uint64_t memory_bytes() const;  // of write buffers, the block cache and open tables
  uint64_t approximate_bytes(std::string_view from, std::string_view to) const;

  // The stripes' snapshots are taken one after the other. They agree about the rows that no write changes meanwhile.
  struct Snapshots : std::array<const leveldb::Snapshot*, kStripesMax> {
    OpenSnapshots::Id id;
    std::array<uint64_t, kStripesMax> versions{};  // of the stripes' EmptyRanges
  };
  // A stripe that is left out is read as it is at the time of the read.
  Snapshots take_snapshots(StripeRange wanted = kAllStripes) const;
  void release_snapshots(const Snapshots& snapshots) const;
  OpenSnapshots& open_snapshots() const { return open_snapshots_; }
  Result<std::optional<std::string>> get(std::string_view key, const Snapshots* snapshots = nullptr) const;

  // While more calls had +1 than -1, compactions that reads ask for are not held to their rate (compaction_scheduler.h).
  void change_compaction_demand(int change);
  // DatabaseEnv's, for all stripes.
  void run_background();
  void release_background();

 private:
  StripedEngine(size_t count, StripeOptions options, const EngineOptions& totals);
  // striped_engine_open.cpp
  class Recovery;
  // Runs the step for all stripes on up to `width` threads of `threads`, and returns the first error.
  Result<void> for_each(ForkJoin& threads, size_t width, const std::function<Result<void>(size_t)>& step) const;
  // Called on the stripe's background thread, before work that is not urgent.
  CompactionNeed prepare_compaction(size_t stripe) const;
  Result<void> write_memory_table(size_t stripe);
  size_t width_for_waiting() const;
  size_t block_bytes_for_stripe(uint64_t stripe_bytes) const;

  const bool manual_;  // background work runs on request, and nothing runs side by side
  const size_t writers_;
  const uint64_t expected_open_table_bytes_;
  const std::unique_ptr<CompactionScheduler> scheduler_;
  const std::unique_ptr<WalGroup> logs_;  // null with one stripe
  const std::unique_ptr<TableCache> table_cache_;
  std::vector<std::unique_ptr<Stripe>> stripes_;
  std::vector<Engine*> engines_;  // of stripes_
  WalReport report_;
  mutable OpenSnapshots open_snapshots_;
  os::Mutex write_mutex_;
  const std::unique_ptr<ForkJoin> threads_ GUARDED_BY(write_mutex_);
  uint64_t last_write_ GUARDED_BY(write_mutex_) = 0;
};

}  // namespace stator::storage
