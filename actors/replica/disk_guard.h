// DiskGuard: says how much room the data folder's disk has, so that writes and snapshots are refused while there is still space for
// what was accepted, for deletions and for compactions (docs/internals/space.md). Any thread; low() looks at the disk a few times
// a second at most, on the thread that asks.
#pragma once

#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "actors/runtime/clock.h"

namespace stator::actors {

inline constexpr uint64_t kDiskReserveBytes = 256 * 1024 * 1024;
inline constexpr int64_t kDiskLookMillis = 250;
// A partition takes a job's rows only with this much room. They are written twice, and several batches may be under way.
inline constexpr uint64_t kJobRowsRoomBytes = 4 * 1024 * 1024;
// An entry is written to the log, to the items and perhaps to the change log.
inline constexpr uint64_t kCopiesOfAnEntry = 3;

class DiskGuard {
 public:
  // `free_bytes` asks the disk. Writes are refused below `reserve`, and taken again from a quarter above it on.
  DiskGuard(std::function<uint64_t()> free_bytes, uint64_t reserve)
      : free_bytes_(std::move(free_bytes)), reserve_(std::min(reserve, UINT64_MAX / 2)) {}

  bool low() { return low(steady_millis()); }
  // The result of the last check, for a thread that must not wait for the disk.
  bool was_low() const { return low_.load(std::memory_order_relaxed); }
  // `now_ms` never goes back.
  bool low(int64_t now_ms) {
    int64_t due = look_at_ms_.load(std::memory_order_relaxed);
    if (now_ms >= due && look_at_ms_.compare_exchange_strong(due, now_ms + kDiskLookMillis)) look();
    return low_.load(std::memory_order_relaxed);
  }

  // How much more jobs may write. They stop at half a reserve above the reserve, so that they never make the node refuse
  // clients' writes. Asks the disk each time.
  uint64_t room_for_jobs() const {
    const uint64_t kept = kept_from_jobs();
    return reserve_ == 0 ? UINT64_MAX : std::max(free_bytes_(), kept) - kept;
  }
  uint64_t kept_from_jobs() const { return reserve_ + reserve_ / 2; }
  uint64_t reserve() const { return reserve_; }

  // No write of items may use this part of the reserve.
  uint64_t floor() const { return std::min(reserve_, kDiskReserveBytes) / 8; }
  bool was_exhausted() const { return free_.load(std::memory_order_relaxed) < floor(); }
  // Takes the room for log entries of `bytes`, unless less than `kept` is free. A claim counts until the second look after it,
  // because the entries may still be in a queue at the first. Does not wait for the disk.
  bool claim(uint64_t bytes, uint64_t kept) {
    if (reserve_ == 0) return true;
    const uint64_t claimed = claimed_.load(std::memory_order_relaxed) + claimed_before_.load(std::memory_order_relaxed);
    if (free_.load(std::memory_order_relaxed) < kept + claimed) return false;
    claimed_.fetch_add(kCopiesOfAnEntry * bytes, std::memory_order_relaxed);
    return true;
  }

 private:
  void look() {
    const uint64_t free = free_bytes_();
    free_ = free;
    claimed_before_ = claimed_.exchange(0);
    const bool was = low_.load(std::memory_order_relaxed);
    const bool is = free < (was ? reserve_ + reserve_ / 4 : reserve_);
    low_.store(is, std::memory_order_relaxed);
    if (is && !was) spdlog::error("the disk is nearly full: writes are refused free_bytes={} reserve={}", free, reserve_);
    if (was && !is) spdlog::info("the disk has room again: writes are accepted free_bytes={}", free);
  }

  const std::function<uint64_t()> free_bytes_;
  const uint64_t reserve_;
  std::atomic<int64_t> look_at_ms_{INT64_MIN};
  std::atomic<bool> low_{false};
  std::atomic<uint64_t> free_{UINT64_MAX};  // at the last look
  std::atomic<uint64_t> claimed_{0}, claimed_before_{0};
};

}  // namespace stator::actors
