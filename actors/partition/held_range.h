// HeldRange: the items that a replica on this node holds, as applied. Every read asks it before it looks at rows: the space may
// hold more, of the other half of a split (docs/internals/splits.md). Any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <utility>

#include "actors/partition/load_meter.h"
#include "actors/partition/partition_call.h"
#include "model/key.h"
#include "os/published.h"

namespace stator::actors {

class HeldRange {
 public:
  HeldRange(model::KeyRange range, uint32_t epoch) : epoch_(epoch), range_(std::move(range)) {}

  void set(model::KeyRange range, uint32_t epoch) {
    range_.set(std::move(range));
    epoch_.store(epoch, std::memory_order_release);
  }
  uint32_t epoch() const { return epoch_.load(std::memory_order_acquire); }
  model::KeyRange range() const { return *range_.get(); }
  // Whether all that the call asks for is here.
  bool holds(const PartitionCall& call) const {
    if (call.range_epoch == epoch()) return true;  // the map by which it came here says so
    return is_within(call, *range_.get());
  }

  // The replica's owner calls this with each state that the store has, after any change of the range.
  void publish(const model::Table* table, uint64_t lock_filter) {
    publish_table(table);
    lock_filter_.store(lock_filter, std::memory_order_release);
  }
  void publish_table(const model::Table* table) {
    if (table && table->deleted != model::Stamp{}) deleted_.store(true, std::memory_order_release);
    strong_.store(table && table->strong(), std::memory_order_release);
  }
  // The applied schema is strongly consistent, which maps may not know. A consistent read must then ask the journal first.
  bool is_strong() const { return strong_.load(std::memory_order_acquire); }
  // The log says that clients have deleted the table, which maps may not know.
  bool is_deleted() const { return deleted_.load(std::memory_order_acquire); }
  // cluster::Locks::filter(), as of an entry that the store has. A split clears bits after it has changed the range, so a read
  // loads this before it calls holds().
  uint64_t lock_filter() const { return lock_filter_.load(std::memory_order_acquire); }

  // The requests for these items. Reads count themselves when they end, which may be after the port is gone.
  LoadMeter load;

 private:
  std::atomic<uint32_t> epoch_;
  os::Published<model::KeyRange> range_;
  std::atomic<bool> strong_{false};
  std::atomic<bool> deleted_{false};
  std::atomic<uint64_t> lock_filter_{0};
};

}  // namespace stator::actors
