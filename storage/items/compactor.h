// Compactor: gives the room of deleted rows back to the disk, on a thread of its own. LevelDB forgets deleted rows when it
// compacts the tables that hold them, and it compacts levels that have grown: a store that is hardly written keeps them all.
//
// This class decides what is rewritten (range_rewrite.h), and when:
//   - Dropped spaces, as soon as their rows are deleted. That is cheap, since nothing of them is written again.
//   - Spaces in use of which a fifth is garbage (item_store_garbage.cpp). So at most four bytes of such a space are copied for
//     each one that was deleted. This waits for a run of deletions to end, and gives way to clients.
//   - Tables whose deletions and old versions have cost scans as much as a rewrite does (storage/engine/scan_waste.h).
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "os/background_budget.h"
#include "os/work_waits.h"
#include "storage/engine/internals/range_rewrite.h"
#include "storage/items/item_store.h"

namespace stator::storage {

struct CompactorLimits {
  std::chrono::milliseconds tick{2'000};  // between two checks for garbage and for deleted tables
  // From the end of one rewrite of spaces in use to the next, if the store is quiet and if it is not.
  std::chrono::milliseconds rest{20'000};
  std::chrono::milliseconds busy_rest{600'000};
  uint64_t busy_bytes_per_second = 256 * 1024;  // written to the store
  std::chrono::milliseconds scan_rest{1'000};   // between two rewrites of one stripe for scans
  os::BackgroundBudget* budget = nullptr;       // paces the rewrites of spaces in use
  os::WorkWaits* waits = nullptr;               // outlives the compactor
};

// Thread-safe.
class Compactor {
 public:
  // Requires that `items` outlives this. Begins with what earlier processes have left.
  explicit Compactor(ItemStore& items, CompactorLimits limits = {});
  // stop()s.
  ~Compactor();

  // The rows of dropped spaces were deleted.
  void wake();
  // While this is set, garbage is freed however much has to be copied for it, and without regard for other writes.
  void set_short_of_space(bool is_short) { short_of_space_ = is_short; }
  bool is_short_of_space() const { return short_of_space_; }
  // Waits at most for the memory tables to be written, and for the compactions that they take turns with.
  void stop();

 private:
  using Clock = std::chrono::steady_clock;
  void run();
  void tick(Clock::time_point now);
  void plan_dropped();
  void plan_garbage(Clock::time_point now);
  void plan_for_scans(Clock::time_point now);
  // These return whether the next step can follow at once.
  bool step_dropped();
  bool step_garbage();
  bool step_for_scans();

  ItemStore& items_;
  const CompactorLimits limits_;
  std::atomic<bool> short_of_space_{false};

  // The thread's own.
  Clock::time_point ticked_at_ = Clock::now();
  uint64_t logged_at_tick_ = 0;   // bytes of write-ahead logs
  uint64_t logged_at_flush_ = 0;  // the last one of plan_dropped()
  bool busy_ = false;             // between the last two ticks
  std::vector<std::pair<SpaceId, SpaceId>> planned_empty_;
  bool plan_awaits_room_ = false;
  std::optional<RangeRewrite> dropped_rewrite_;
  uint64_t dropped_bytes_ = 0;  // when that began
  os::WorkWait dropped_wait_{limits_.waits};
  os::WorkWait garbage_wait_{limits_.waits};
  std::optional<RangeRewrite> garbage_rewrite_;
  std::vector<ItemStore::Garbage> garbage_;  // that it frees
  uint64_t garbage_at_tick_ = 0;             // bytes
  Clock::time_point rewritten_at_ = ticked_at_ - limits_.rest;
  os::Pacer pacer_{limits_.budget, os::BackgroundClass::kCompaction};
  std::optional<RangeRewrite> scan_rewrite_;
  size_t scan_stripe_ = 0;         // of that rewrite, or of the last one
  uint64_t scan_table_bytes_ = 0;  // that the stripe had written when it began
  std::array<Clock::time_point, kStripesMax> scan_rest_until_{};
  Clock::time_point next_step_at_ = Clock::time_point::max();  // when a rewrite that has to wait is tried again

  std::mutex mutex_;
  std::condition_variable changed_;
  bool woken_ = true;      // by mutex_
  bool stopping_ = false;  // by mutex_
  bool scans_ask_ = false;  // by mutex_: a rewrite for scans has become due
  std::thread thread_;
};

}  // namespace stator::storage
