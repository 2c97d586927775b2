// UpkeepPort: what other threads may know about the upkeep of a partition, and the messages that they send to it. The leader
// publishes the values after each of its inputs; on a follower they are empty. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "actors/replica/replica_input.h"
#include "cluster/regions/reports.h"
#include "os/published.h"

namespace stator::actors {

using UpkeepClock = std::chrono::steady_clock;
using UpkeepTime = UpkeepClock::time_point;
inline constexpr UpkeepTime kDueNow{};
inline constexpr UpkeepTime kNeverDue = UpkeepTime::max();

inline constexpr std::chrono::milliseconds kUpkeepInterval{100};  // between two ticks
// A table's writes are refused while more marks than this wait for its indexes (docs/internals/bounds.md).
inline constexpr uint64_t kMarksMax = 100'000;

class UpkeepPort : public std::enable_shared_from_this<UpkeepPort> {
 public:
  // `range_epoch` is the one that group 0 knows.
  UpkeepPort(std::shared_ptr<ReplicaMailbox> mailbox, uint32_t range_epoch)
      : mailbox_(std::move(mailbox)), known_range_epoch_(range_epoch) {}

  // Sends UpkeepTick if something is due and no tick is pending, so that an idle partition costs no turn.
  void tick(UpkeepTime now);
  // Passes on what group 0 says about the partition to the leader of `term`; 0 if this node does not lead.
  void set_desired_split(raft::Term term, std::optional<cluster::Split> split, uint32_t range_epoch);
  // The name of a step that has failed since the last call, or null.
  const char* take_failed_step() { return failed_step_.exchange(nullptr); }

  // In a cluster of one, makes the answer to a write wait until the table's global indexes show the write.
  net::Done after_indexes(net::Done done);
  bool has_full_backlog() const { return marks() > kMarksMax; }
  // A bulk put is faster than the indexes, and must leave room for the writes of clients.
  bool has_room_for_bulk_put() const { return marks() <= kMarksMax / 4; }
  // For a deleted table, the keys under which all transactions have ended. This stays true after the term.
  std::optional<model::KeyRange> drained() const { return *drained_.get(); }
  // For a global table, an encoded cluster::PartitionReport.
  std::string lane_report() const;

  // The approximate number of changes that an index has not received, and how long the oldest has waited in this term.
  uint64_t marks() const { return marks_.load(std::memory_order_relaxed); }
  std::chrono::duration<double> lag() const;
  // The approximate number of items that index builds have yet to read.
  uint64_t build_remaining() const { return build_remaining_; }
  uint64_t locks() const { return locks_; }  // items that transactions hold

 private:
  friend class PartitionUpkeep;

  const std::shared_ptr<ReplicaMailbox> mailbox_;
  std::atomic<uint32_t> known_range_epoch_;
  std::atomic<UpkeepTime> next_tick_{kNeverDue};
  std::atomic<const char*> failed_step_{nullptr};
  std::atomic<bool> holds_answers_{false};
  std::atomic<raft::Index> unindexed_{0};  // IndexFeeder::unindexed()
  std::atomic<UpkeepTime> oldest_mark_{kNeverDue};
  std::atomic<uint64_t> marks_{0}, build_remaining_{0}, locks_{0};
  os::Published<std::optional<model::KeyRange>> drained_;
  os::Published<std::optional<cluster::PartitionReport>> report_;
};

}  // namespace stator::actors
