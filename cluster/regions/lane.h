// Lane: sends the writes of one partition to one other member, one batch at a time (docs/internals/regions.md). It decides what
// to send and remembers what was acknowledged; its carrier reads and sends. Pure; belongs to the partition's leader.
//
//   not started ──applied >= captured──▶ resync: scans the rows and follows the log ──last row acknowledged──▶ follows the log
//        ▲                                                                                                         │
//        └──────────────────────────── the change log no longer has the next entry ────────────────────────────────┘
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/regions/batch.h"
#include "cluster/regions/checkpoint.h"
#include "cluster/regions/reports.h"
#include "model/backoff.h"

namespace stator::cluster {

// After a failure a lane waits this long, and twice as long after each further one.
inline constexpr uint64_t kLaneRetryMicros = 50'000;
inline constexpr uint64_t kLaneRetryMicrosMax = 800'000;

// What the leader has applied.
struct AppliedView {
  raft::Index index = 0;    // rows and change log are readable up to here
  model::Stamp stamp;       // not above that entry's
  raft::Index written = 0;  // no later entry that is committed has a write of this region; may be above `index`
  uint64_t writes = 0;      // of this region, counted from any starting point
  uint64_t items = 0;
  model::KeyRange range;
  Floor floor;
  bool locked = false;                // a transaction holds an item, or is about to
  model::Stamp floor_elsewhere = {};  // of the applied checkpoint, if that is of the current epoch
  model::Stamp promise = {};          // of the applied checkpoint
  raft::Index evaluated = 0;          // the entries after this one keep that promise
};

struct LaneTime {
  uint64_t steady_micros = 0;
  model::Stamp wall;
};

class Lane {
 public:
  explicit Lane(LanePlace place) : place_(std::move(place)) {}

  // This region has written so many more items.
  void wrote(uint64_t writes, LaneTime now);
  // The next batch; nothing if one is under way, the lane waits after a failure, or there is nothing to send.
  // `scan_rows`: how many rows a resync may read now. REQUIRES: all that was evaluated before this epoch is applied.
  std::optional<BatchPlan> plan(const AppliedView& view, uint64_t ticket, size_t scan_rows, LaneTime now);

  // The batch's end, one of these three. REQUIRES: it is under way.
  void acknowledged(const BatchEnd& end, uint32_t conflicts);
  void failed(LaneTime now);
  void overrun();  // the change log lacks entries that it needs

  bool awaits(uint64_t ticket) const { return ticket_ == ticket; }
  // Whether the next plan() would use `scan_rows`.
  bool wants_scan(LaneTime now) const { return resyncing() && is_ready(now); }
  bool resyncing() const { return place_.next == 0 || place_.scan.has_value(); }
  // The member has every write that is committed.
  bool caught_up(const AppliedView& view) const { return !resyncing() && place_.next > view.written; }
  // The member has every write of this region up to this stamp; 0: not known.
  model::Stamp closed() const { return resyncing() ? model::Stamp{} : passed_; }
  const LanePlace& place() const { return place_; }
  PeerFigures figures(LaneTime now) const;

 private:
  bool is_ready(LaneTime now) const { return ticket_ == 0 && now.steady_micros >= retry_at_; }
  void start_resync(const AppliedView& view, LaneTime now);

  LanePlace place_;
  uint16_t next_ordinal_ = 0;  // within entry place_.next; a successor sends the whole entry again
  model::Stamp passed_;        // of the last entry before place_.next, or lower
  uint64_t ticket_ = 0;        // of the batch under way; 0: none
  raft::Index planned_to_ = 0;
  model::Stamp planned_at_;
  uint64_t retry_at_ = 0;
  model::Backoff<uint64_t> retry_micros_{kLaneRetryMicros, kLaneRetryMicrosMax};
  unsigned shrink_ = 0;  // batches have 1 / 2^shrink_ of their full size
};

}  // namespace stator::cluster
