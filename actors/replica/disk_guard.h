// DiskGuard: measures the disk of the data folder, and says at which stage it is (cluster/wire/disk_stage.h). Any thread; low()
// looks at the disk a few times a second at most, on the thread that asks.
#pragma once

#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "actors/runtime/clock.h"
#include "cluster/wire/disk_stage.h"

namespace stator::actors {

inline constexpr uint64_t kDiskReserveBytes = 256 * 1024 * 1024;
inline constexpr int64_t kDiskLookMillis = 250;
// A partition takes a job's rows only with this much room. They are written twice, and several batches may be under way.
inline constexpr uint64_t kJobRowsRoomBytes = 4 * 1024 * 1024;
// An entry is written to the log, to the items and perhaps to the change log.
inline constexpr uint64_t kCopiesOfAnEntry = 3;

class DiskGuard {
 public:
  using Stage = cluster::DiskStage;

  // `free_bytes` asks the disk.
  DiskGuard(std::function<uint64_t()> free_bytes, uint64_t reserve)
      : free_bytes_(std::move(free_bytes)), reserve_(std::min(reserve, UINT64_MAX / 2)) {}

  // These three have the result of the last look, for a thread that must not wait for the disk.
  Stage stage() const { return stage_.load(std::memory_order_relaxed); }
  bool was_low() const { return stage() >= Stage::kFull; }
  bool was_exhausted() const { return stage() == Stage::kExhausted; }
  // `now_ms` never goes back.
  bool low(int64_t now_ms = steady_millis()) {
    int64_t due = look_at_ms_.load(std::memory_order_relaxed);
    if (now_ms >= due && look_at_ms_.compare_exchange_strong(due, now_ms + kDiskLookMillis)) look();
    return was_low();
  }

  // The stage once `bytes` more are written, and how much more jobs may write. Both ask the disk each time.
  Stage stage_after(uint64_t bytes) const { return cluster::disk_stage(less(free_bytes_(), bytes), reserve_, was_low()); }
  uint64_t room_for_jobs() const { return reserve_ == 0 ? UINT64_MAX : less(free_bytes_(), kept_from_jobs()); }
  uint64_t kept_from_jobs() const { return cluster::stage_threshold(Stage::kNoJobs, reserve_); }
  uint64_t reserve() const { return reserve_; }

  // Counts log entries of `bytes` until the second look from now, because they may still be in a queue at the first.
  void claim(uint64_t bytes) { claimed_.fetch_add(kCopiesOfAnEntry * bytes, std::memory_order_relaxed); }
  // Claims are estimates, so they count only if the disk is full already, or if they would exhaust it.
  Stage stage_with_claims() const {
    const uint64_t claimed = claimed_.load(std::memory_order_relaxed) + claimed_before_.load(std::memory_order_relaxed);
    const Stage expected = cluster::disk_stage(less(free_.load(std::memory_order_relaxed), claimed), reserve_, was_low());
    return was_low() || expected == Stage::kExhausted ? expected : stage();
  }

 private:
  static uint64_t less(uint64_t free, uint64_t taken) { return free - std::min(free, taken); }

  void look() {
    const uint64_t free = free_bytes_();
    free_ = free;
    claimed_before_ = claimed_.exchange(0);
    const bool was = was_low();
    stage_ = cluster::disk_stage(free, reserve_, was);
    if (was_low() && !was) spdlog::error("the disk is nearly full: writes are refused free_bytes={} reserve={}", free, reserve_);
    if (was && !was_low()) spdlog::info("the disk has room again: writes are accepted free_bytes={}", free);
  }

  const std::function<uint64_t()> free_bytes_;
  const uint64_t reserve_;
  std::atomic<int64_t> look_at_ms_{INT64_MIN};
  std::atomic<Stage> stage_{Stage::kAmple};
  std::atomic<uint64_t> free_{UINT64_MAX};  // at the last look
  std::atomic<uint64_t> claimed_{0}, claimed_before_{0};
};

}  // namespace stator::actors
