// Stripe: one of a store's item databases, and how its files and its background work are tied to those of the others
// (striped_engine.h). Private to storage/engine.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "os/mutex.h"
#include "storage/engine/compaction_scheduler.h"
#include "storage/engine/empty_ranges.h"
#include "storage/engine/engine.h"
#include "storage/engine/internals/discarded_blocks.h"
#include "storage/engine/known_keys.h"
#include "storage/engine/scan_waste.h"
#include "storage/engine/wal_group.h"

namespace stator::storage {

// Thread-safe, once it is open.
class Stripe final : private DatabaseHooks {
 public:
  // Both outlive this. `logs` is null if there is no other stripe.
  Stripe(size_t number, CompactionScheduler& scheduler, WalGroup* logs) : number_(number), scheduler_(scheduler), logs_(logs) {}

  Result<void> open(FileSystem& files, const std::string& path, EngineOptions options, StorageObserver& observer);
  bool is_open() const { return engine_ != nullptr; }
  Engine& engine() const { return *engine_; }
  EmptyRanges& empty_ranges() { return empty_ranges_; }
  ScanWaste& scan_waste() { return scan_waste_; }
  DiscardedBlocks& discarded_blocks() { return discarded_blocks_; }

  // Reads the current state.
  Result<std::optional<std::string>> get(std::string_view key) const;
  // Not synced. One at a time.
  Result<void> write(leveldb::WriteBatch& batch);

  // Writes the memory table to a table file. `writing` keeps other writers out, and is released as soon as they have a new one.
  // That happens in a callback from LevelDB, where clang cannot follow the lock.
  void write_memory_table(os::UncheckedLock writing);

 private:
  void log_begun(const std::string& name) override;
  std::unique_ptr<leveldb::WritableFile> log_created(std::unique_ptr<leveldb::WritableFile> log) override;
  void log_removed(const std::string& name) override;
  leveldb::Status before_table() override;
  void table_grew() override { scheduler_.yield(number_); }
  void table_removed(const std::string& name) override { discarded_blocks_.forget(name); }
  bool read_for_compaction(const std::string& name, uint64_t offset, std::span<char> contents) override {
    return discarded_blocks_.read(name, offset, contents);
  }
  void run_background(const std::function<uint64_t()>& work) override { scheduler_.run(number_, work); }

  const size_t number_;
  CompactionScheduler& scheduler_;
  WalGroup* const logs_;
  EmptyRanges empty_ranges_;
  ScanWaste scan_waste_;
  DiscardedBlocks discarded_blocks_;
  os::Mutex mutex_;
  std::string log_ GUARDED_BY(mutex_);                          // the one that is written
  std::string full_log_ GUARDED_BY(mutex_);                     // the one before, until its memory table is in a table file
  bool needs_sync_ GUARDED_BY(mutex_) = false;                  // the logs were not synced since the last one was begun
  os::UncheckedLock* to_release_ GUARDED_BY(mutex_) = nullptr;  // when the next log is begun
  std::unique_ptr<Engine> engine_;                              // calls the hooks until it is destroyed
  std::unique_ptr<KnownKeys> known_keys_;                       // reads engine_
};

}  // namespace stator::storage
