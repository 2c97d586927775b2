// The steps of one lane.
#include "cluster/regions/lane.h"

#include <algorithm>

#include "model/assert.h"

namespace stator::cluster {
namespace {

// A failure makes the next batch small: an unreachable region then costs little, and a slow link does not time out forever.
constexpr unsigned kLaneShrinkMax = 6;

}  // namespace

void Lane::wrote(uint64_t writes, LaneTime now) {
  if (writes == 0) return;
  place_.pending += writes;
  if (place_.behind_since == model::Stamp{}) place_.behind_since = now.wall;
}

// Rows written up to here are found by the scan, later ones in the log.
void Lane::start_resync(const AppliedView& view, LaneTime now) {
  place_.next = view.index + 1;
  next_ordinal_ = 0;
  place_.scan = view.range.from;
  place_.pending = view.items;
  if (place_.behind_since == model::Stamp{}) place_.behind_since = now.wall;
}

std::optional<BatchPlan> Lane::plan(const AppliedView& view, uint64_t ticket, size_t scan_rows, LaneTime now) {
  if (!is_ready(now)) return std::nullopt;
  if (place_.next == 0) start_resync(view, now);
  if (place_.scan && !view.range.contains(*place_.scan)) place_.scan.reset();  // a split took the rest
  if (place_.next > view.written && place_.next <= view.index + 1) {
    place_.next = view.index + 1;
    passed_ = std::max(passed_, view.stamp);
  }
  if (caught_up(view)) {
    place_.pending = 0;
    place_.behind_since = {};
  }
  if (place_.next > view.index && (!place_.scan || scan_rows == 0)) return std::nullopt;

  BatchPlan plan;
  plan.member = place_.member;
  plan.ticket = ticket_ = ticket;
  plan.from = place_.next;
  plan.from_ordinal = next_ordinal_;
  plan.to = planned_to_ = view.index;
  plan.to_stamp = view.stamp;
  plan.rows_max = kLaneBatchRows >> shrink_;
  plan.bytes_max = kLaneBatchBytes >> shrink_;
  if (place_.scan) {
    plan.scan = model::KeyRange{*place_.scan, view.range.to};
    plan.scan_rows = scan_rows;
    // The floor says nothing about a member that joined after it was computed.
    if (place_.member < view.floor.covered) plan.above = view.floor.stamp;
  }
  planned_at_ = now.wall;
  return plan;
}

void Lane::acknowledged(const BatchEnd& end, uint32_t conflicts) {
  STATOR_ASSERT(ticket_ != 0, "only a batch that is under way is acknowledged");
  STATOR_ASSERT(end.next >= place_.next, "a lane does not go back");
  ticket_ = 0;
  retry_micros_.reset();
  shrink_ -= std::min(shrink_, 1u);
  place_.next = end.next;
  next_ordinal_ = end.next_ordinal;
  place_.scan = end.scan;
  passed_ = std::max(passed_, end.passed);
  place_.pending -= std::min(place_.pending, end.work);
  place_.conflicts += conflicts;
  if (!place_.scan) place_.behind_since = std::max(place_.behind_since, end.next > planned_to_ ? planned_at_ : end.passed);
}

void Lane::failed(LaneTime now) {
  STATOR_ASSERT(ticket_ != 0, "only a batch that is under way fails");
  ticket_ = 0;
  retry_at_ = now.steady_micros + retry_micros_.next();
  shrink_ = std::min(shrink_ + 2, kLaneShrinkMax);
}

void Lane::overrun() {
  STATOR_ASSERT(ticket_ != 0, "reading a batch finds the gap");
  ticket_ = 0;
  place_.next = 0;
}

PeerFigures Lane::figures(LaneTime now) const {
  const bool behind = place_.behind_since != model::Stamp{};
  const uint64_t lag = behind ? now.wall.micros - std::min(now.wall.micros, place_.behind_since.micros) : 0;
  return {place_.member, lag, place_.pending, place_.conflicts, resyncing()};
}

}  // namespace stator::cluster
