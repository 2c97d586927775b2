// TombstoneCounter: counts the tombstones of a global table's partition that wait for the floor, for operators. It reads their
// expiry rows again and again, a piece for each tick, so nothing is stored and splits need no care. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "actors/upkeep/led_partition.h"

namespace stator::actors {

class TombstoneCounter : public std::enable_shared_from_this<TombstoneCounter> {
 public:
  TombstoneCounter(std::shared_ptr<const LedPartition> partition, model::SpaceId space)
      : partition_(std::move(partition)), space_(space) {}

  // `newest`: the stamp of the last applied entry. Does not block.
  void tick(model::Stamp floor, model::Stamp newest, const model::KeyRange& range);
  // As of the last complete round.
  uint64_t count() const { return count_.load(std::memory_order_relaxed); }

 private:
  void read_piece(const model::KeyRange& range);

  const std::shared_ptr<const LedPartition> partition_;
  const model::SpaceId space_;
  std::atomic<uint64_t> count_{0};
  std::atomic<bool> busy_{false};  // whoever sets it owns the rest
  model::KeyRange rest_;           // the expiry rows that this round has yet to read; empty: no round is under way
  uint64_t counted_ = 0;
  uint64_t next_round_micros_ = 0;
};

}  // namespace stator::actors
