// StoreObserver: what a node hears of its store: figures for the metrics, a handle that failed, and damage. Any thread.
#pragma once

#include <atomic>
#include <optional>
#include <set>
#include <string>

#include "monitoring/metrics.h"
#include "os/published.h"
#include "storage/files/observer.h"

namespace stator::actors {

class StoreObserver final : public storage::StorageObserver {
 public:
  // `replicated`: others hold what is here. `metrics` outlives this.
  StoreObserver(monitoring::Metrics& metrics, bool replicated) : metrics_(metrics), replicated_(replicated) {}

  // A write or a sync failed: the store is not written any more (storage/files/write_latch.h).
  bool failed() const { return failed_.load(std::memory_order_acquire); }
  // The first such failure, as a sentence. Requires failed().
  std::string failure() const;
  // The first damage that was not mended by itself, as a sentence.
  std::optional<std::string> damage() const;
  bool damaged() const { return damaged_.load(std::memory_order_acquire); }
  // The damaged table files of items/. Empty if there is other damage too, or none.
  std::set<std::string> damaged_tables() const;
  // Whether the disk has returned an error for a read since the previous call.
  bool take_failed_reads() const { return has_failed_reads_.exchange(false, std::memory_order_relaxed); }

  void read_failed() override { has_failed_reads_.store(true, std::memory_order_relaxed); }
  void log_sync(double seconds, uint64_t submissions, uint64_t entries, uint64_t bytes) override;
  void handle_failed(const char* part, const storage::Error& why) override;
  void damage_found(const storage::Error& damage) override;
  void table_damaged(const storage::Error& damage, const std::string& file) override;
  void damage_mended(const storage::Error& damage) override;
  void rows_kept(const storage::Error& why) override;
  bool others_hold_it() const override { return replicated_; }
  void scrubbed(uint64_t bytes) override;
  void scrub_done() override;

 private:
  // `file` is empty unless the damage is confined to that table file.
  void record_damage(const storage::Error& damage, const std::string& file);

  monitoring::Metrics& metrics_;
  const bool replicated_;
  std::atomic<bool> failed_{false};
  std::atomic<bool> damaged_{false};
  mutable std::atomic<bool> has_failed_reads_{false};
  struct Findings {
    std::string failure;         // the first
    std::string damage;          // the first
    std::set<std::string> said;  // what was logged; at most kSaidMax
    std::set<std::string> tables;
    bool beyond_tables = false;
  };
  os::Published<Findings> findings_;
};

}  // namespace stator::actors
