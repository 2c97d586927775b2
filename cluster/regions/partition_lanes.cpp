// The lanes of one partition, its checkpoints and its report.
#include "cluster/regions/partition_lanes.h"

#include <algorithm>

#include "model/outdated_replica.h"

namespace stator::cluster {
namespace {

// Between attempts to log the first promise and floor, for which a new replica's clients wait, or that the partition is outdated.
constexpr uint64_t kUrgentCheckpointMicros = 100'000;

}  // namespace

PartitionLanes::PartitionLanes(const model::Replication& replication, raft::Index captured, const Checkpoint& checkpoint,
                               AppliedView view)
    : replication_(replication), captured_(captured), view_(std::move(view)) {
  next_promise_ = view_.promise;
  next_promise_index_ = view_.evaluated;
  restore(checkpoint);
}

// In a new epoch every lane resyncs, also between old members: one of them may hold a write of a removed member that the
// other never received.
void PartitionLanes::restore(const Checkpoint& checkpoint) {
  lanes_.clear();
  for (const model::RegionMember& member : replication_.members) {
    if (member.number == replication_.self) continue;
    const auto stored = std::ranges::find(checkpoint.lanes, member.number, &LanePlace::member);
    LanePlace place = stored == checkpoint.lanes.end() ? LanePlace{} : *stored;
    place.member = member.number;
    if (checkpoint.epoch != replication_.epoch) place.next = 0;
    lanes_.emplace_back(std::move(place));
  }
  resyncing_at_checkpoint_ = resyncing();
}

void PartitionLanes::configure(const model::Replication& replication, raft::Index captured) {
  Checkpoint before{replication_.epoch, {}, {}};
  replication_ = replication;
  captured_ = captured;
  if (before.epoch == replication.epoch) return;
  standing_ = {standing_.trusted};
  for (const Lane& lane : lanes_) before.lanes.push_back(lane.place());
  restore(before);
}

void PartitionLanes::observe(const AppliedView& view, LaneTime now) {
  for (Lane& lane : lanes_) lane.wrote(view.writes - view_.writes, now);
  view_ = view;
  kept_promise_ = kept_promise();
  if (kept_promise_ < next_promise_ || view.promise <= next_promise_) return;
  next_promise_ = view.promise;
  next_promise_index_ = view.evaluated;
}

model::Stamp PartitionLanes::kept_promise() const {
  const auto has_passed = [this](const Lane& lane) { return lane.place().next > next_promise_index_; };
  return std::ranges::all_of(lanes_, has_passed) ? next_promise_ : kept_promise_;
}

void PartitionLanes::set_standing(Standing standing) {
  standing.trusted |= standing_.trusted;  // the node may not know a new epoch yet
  standing_ = std::move(standing);
}

bool PartitionLanes::is_behind(model::Stamp floor_elsewhere) const {
  return floor_elsewhere > std::max(view_.floor.complete, view_.floor.stamp);
}

bool PartitionLanes::is_withdrawn() const {
  return replication_.filling && replication_.find(replication_.self)->state != model::MemberState::kCreating;
}

// An old copy may have items whose tombstones are gone, so after a restart the floors are compared first. A new member has no
// floor to compare with, and would accept such items.
bool PartitionLanes::may_send(uint16_t member) const {
  if (is_withdrawn() || is_behind(standing_.floor_elsewhere)) return false;
  if (standing_.trusted || standing_.reported.size() == lanes_.size()) return true;
  return member < view_.floor.covered && std::ranges::count(standing_.reported, member) != 0;
}

std::vector<BatchPlan> PartitionLanes::plan(const std::function<size_t()>& scan_rows, LaneTime now) {
  std::vector<BatchPlan> plans;
  if (!settled()) return plans;
  for (Lane& lane : lanes_) {
    if (!may_send(lane.place().member)) continue;
    auto plan = lane.plan(view_, ++last_ticket_, lane.wants_scan(now) ? scan_rows() : 0, now);
    if (plan) plans.push_back(std::move(*plan));
  }
  return plans;
}

Lane* PartitionLanes::lane_of(uint64_t ticket) {
  const auto found = std::ranges::find_if(lanes_, [ticket](const Lane& lane) { return lane.awaits(ticket); });
  return found == lanes_.end() ? nullptr : &*found;
}

size_t PartitionLanes::resyncing() const { return static_cast<size_t>(std::ranges::count_if(lanes_, &Lane::resyncing)); }

// The horizon waits for the slowest clock anyway. So the promise passes no member's clock, and one that is wrong for a while does
// not push later stamps ahead. A region that expires items also stays behind the writes that it has yet to receive: its deletions
// are stamped just above the promise, and so lose to all of them.
void PartitionLanes::make_promise(const std::optional<Horizon>& horizon, bool expires, LaneTime now,
                                  Checkpoint& checkpoint) const {
  const model::Stamp received = horizon ? horizon->received : model::Stamp{};
  const model::Stamp limit = std::min({now.wall, standing_.slowest_clock, expires ? received : now.wall});
  // A leader of an earlier release has closed the stamps of its entries, and has left no promise.
  checkpoint.promise = view_.promise == model::Stamp{} ? view_.stamp : std::max(view_.promise, limit);
  checkpoint.received = horizon && checkpoint.promise != model::Stamp{} && checkpoint.promise <= received;
}

std::optional<Checkpoint> PartitionLanes::checkpoint(LaneTime now, bool expires) {
  const bool behind = is_behind(standing_.floor_elsewhere);
  const std::optional<Horizon> horizon = standing_.trusted && !behind && !is_withdrawn() ? standing_.horizon : std::nullopt;
  const bool urgent =
      view_.promise == model::Stamp{} || (horizon && !has_floor()) || (behind && !is_behind(view_.floor_elsewhere));
  const uint64_t interval = urgent ? kUrgentCheckpointMicros : kCheckpointMicros;
  const bool resync_ended = resyncing() < resyncing_at_checkpoint_;
  if (!settled() || (!resync_ended && now.steady_micros < checkpoint_at_ + interval)) return std::nullopt;
  checkpoint_at_ = now.steady_micros;
  resyncing_at_checkpoint_ = resyncing();
  Checkpoint checkpoint{replication_.epoch, view_.floor, {}, standing_.floor_elsewhere};
  for (const Lane& lane : lanes_) checkpoint.lanes.push_back(lane.place());
  make_promise(horizon, expires, now, checkpoint);
  if (!horizon) return checkpoint;
  checkpoint.floor.raise({{}, 0, std::max(horizon->closed, horizon->highest_floor)});
  if (horizon->complete != model::Stamp{} && horizon->complete >= horizon->highest_floor)
    checkpoint.floor.raise({horizon->complete, replication_.next_number});
  // The others drop writes up to their floors, so a new member with a slow clock must stamp its writes above those.
  if (!has_floor()) checkpoint.floor.raise({horizon->highest_floor, 0});
  return checkpoint;
}

bool PartitionLanes::is_at_rest() const {
  const bool established = settled() && has_floor() && view_.promise != model::Stamp{} && !replication_.filling;
  const bool in_step = standing_.trusted && !is_behind(standing_.floor_elsewhere) && resyncing_at_checkpoint_ == 0;
  return established && in_step && std::ranges::all_of(lanes_, [this](const Lane& lane) { return lane.caught_up(view_); });
}

PartitionReport PartitionLanes::report(bool indexed, LaneTime now) const {
  PartitionReport report{view_.range, {}};
  LaneSummary& summary = report.summary;
  summary.epoch = replication_.epoch;
  summary.floor = view_.floor.stamp;
  // Only what is logged counts: a deposed leader also sees floors above its own.
  const bool outdated = is_behind(view_.floor_elsewhere) || model::is_outdated(replication_);
  summary.continuity = {view_.floor.complete, view_.floor.covered, false, standing_.trusted, outdated};
  summary.filled = has_floor() && indexed;
  summary.closed = settled() ? kept_promise() : model::Stamp{};
  summary.drained = settled() && replication_.leaving() && !view_.locked;
  if (is_withdrawn()) {
    summary.closed = {};
    return report;
  }
  for (const Lane& lane : lanes_) {
    summary.closed = std::min(summary.closed, lane.closed());
    summary.drained &= lane.caught_up(view_);
    summary.peers.push_back(lane.figures(now));
  }
  return report;
}

}  // namespace stator::cluster
