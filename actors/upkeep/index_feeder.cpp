// Feeding indexes: marks are read in cycles, and settled once their indexes have received them.
#include "actors/upkeep/index_feeder.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "actors/replica/store_view.h"
#include "actors/runtime/clock.h"
#include "actors/upkeep/upkeep_scan.h"
#include "api/internal/index_writes.h"
#include "cluster/items/index_feed.h"
#include "cluster/replica/disk_room.h"

namespace stator::actors {

struct FeedOutcome {
  std::string cursor;  // where the cycle goes on; empty if it has ended
  bool found_marks = false;
  bool ok = true;
  bool lacks_room = false;  // an index refused entries for that reason, which leaves `ok` as it is
  bool skipped_damage = false;
  std::vector<model::RowWrite> deletions;  // of the marks that their indexes have received
};

namespace {

constexpr size_t kPassedMarksMax = 16 * kUpkeepRows;  // newer ones that a step of a cycle passes over
// When writes come one at a time, deleting the marks of each would take a log entry and a sync of its own. A settled mark that
// stays is harmless: whoever reads it sends the item's current state again.
constexpr size_t kDeletedTogetherMin = 64;
constexpr std::chrono::milliseconds kDeletionDelayMax{100};

struct MarksToFeed {
  std::optional<std::string> cursor;  // where they are read from; nothing if `rows` has them already
  std::vector<cluster::MarkRow> rows;
  raft::Index through = 0;  // with a cursor: the newest entry that the cycle settles
};

// Marks whose index has received all of their writes are settled; the others are read again in the next cycle. `group_of` has the
// group of each part of the request.
void settle_marks(std::vector<cluster::MarkGroup>& groups, const std::vector<size_t>& group_of,
                  const api::Result<api::Answer>& result, FeedOutcome& outcome) {
  const auto refused = [&](const api::Error& error) {
    outcome.lacks_room = outcome.lacks_room || cluster::is_lack_of_room(error);
    outcome.ok = outcome.ok && cluster::is_lack_of_room(error);
  };
  if (!result.ok()) return refused(result.error());
  const auto& parts = std::get<api::BatchAnswer>(*result).parts;
  for (size_t i = 0; i < group_of.size(); ++i) {
    if (std::holds_alternative<api::ItemAnswer>(parts[i])) continue;
    groups[group_of[i]].mark_keys.clear();
    refused(std::get<api::Error>(parts[i]));
  }
  for (cluster::MarkGroup& group : groups) {
    for (std::string& key : group.mark_keys) outcome.deletions.push_back({model::RowKind::kDirty, std::move(key), std::nullopt});
  }
}

void send_marked_items(const LedPartition& partition, MarksToFeed marks, ReturnToTask<FeedOutcome> finish) {
  storage::ItemStore& items = partition.services.items;
  const model::Stamp now{wall_clock_micros()};  // before the items are read: nothing is told as newer than it is
  const storage::Snapshot snapshot = items.snapshot();
  const auto state = items.partition_state(partition.id, &snapshot);
  if (!state.ok() || state->applied.index < partition.applied) return finish(std::nullopt);
  const model::KeyRange& range = state->applied.range;
  FeedOutcome outcome;
  size_t passed = 0;
  if (marks.cursor) {
    auto rows =
        items.scan(partition.space, model::RowKind::kDirty, {std::max(*marks.cursor, range.from), range.to}, {}, &snapshot);
    for (; rows.valid() && marks.rows.size() < kUpkeepRows && passed < kPassedMarksMax; rows.next()) {
      if (cluster::belongs_to_cycle(rows.key(), marks.through, marks.rows)) {
        marks.rows.push_back({std::string(rows.key()), std::string(rows.value())});
      } else {
        ++passed;
      }
    }
    if (!is_usable_for_upkeep(rows, items)) return finish(std::nullopt);
    if (rows.valid()) outcome.cursor = rows.key();
  }
  // Marks of before a split may be the other half's by now, which has them too.
  std::erase_if(marks.rows, [&](const cluster::MarkRow& row) { return !range.contains(row.key); });
  outcome.found_marks = !marks.rows.empty() || passed != 0;

  auto request = std::make_shared<api::IndexWritesRequest>();
  request->operation = &api::kIndexWrites;
  std::vector<cluster::MarkGroup> groups = cluster::group_marks(marks.rows);
  std::vector<size_t> group_of;
  size_t bytes = 0;
  for (size_t i = 0; i < groups.size(); ++i) {
    if (bytes > kUpkeepBytes) {  // the cycle goes on with these
      outcome.cursor = groups[i].mark_keys.front();
      groups.resize(i);
      break;
    }
    const auto value = items.get(partition.space, model::RowKind::kItem, groups[i].item_key, &snapshot);
    if (!value.ok() && is_lasting_damage(value.error(), items)) {  // its marks stay, and must not hold up the others
      groups[i].mark_keys.clear();
      outcome.skipped_damage = true;
      continue;
    }
    const auto item = value.ok() && *value ? decode_item(groups[i].item_key, **value) : api::StoredItemPtr();
    outcome.ok = value.ok() && item.ok();
    if (!outcome.ok) return finish(std::move(outcome));
    for (api::RequestPtr& write : cluster::index_writes(*partition.table, groups[i], *item, now)) {
      bytes += static_cast<const api::IndexWriteRequest&>(*write).size_bytes;
      request->parts.push_back(std::move(write));
      group_of.push_back(i);
    }
  }
  partition.step_memory->resize(bytes);
  auto answered = [groups = std::move(groups), group_of = std::move(group_of), outcome = std::move(outcome),
                   finish = std::move(finish)](const api::Result<api::Answer>& result) mutable {
    settle_marks(groups, group_of, result, outcome);
    finish(std::move(outcome));
  };
  if (request->parts.empty()) return answered(api::Answer(api::BatchAnswer{}));
  partition.services.write_indexes(request, std::move(answered));
}

}  // namespace

// What its predecessor left undone is not known: the first cycle finds out.
void IndexFeeder::begin() {
  if (is_stalled()) recent_.forget();  // it lacks the marks that were offered
  clean_through_ = offered_through_ = 0;
  mark_times_.clear();
  mark_applied();
  cursor_.clear();
  cycle_clean_ = false;  // a step that is under way is not the end of a cycle
  marks_waiting_ = 0;
  marks_seen_ = replica_.marks();
  // A new partition has seen all of its entries, and so needs no first cycle.
  recent_.follow(machine().recent_marks());
  std::vector<cluster::MarkRow> rows;
  if (raft::Index through = partition_.applied; recent_.next(0, 1, through, rows) && rows.empty()) settled_through(through);
}

void IndexFeeder::observe() {
  marked(replica_.newest_mark());
  recent_.follow(machine().recent_marks());
  marks_waiting_ += replica_.marks() - std::exchange(marks_seen_, replica_.marks());
}

void IndexFeeder::hold(AwaitIndexes write) {
  if (!partition_.serving || injected_lag().count() != 0) return write.answer();
  held_.emplace_back(std::move(write), UpkeepClock::now() + kIndexWaitMax);
}

UpkeepTime IndexFeeder::release_answers(UpkeepTime now) {
  for (; !held_.empty(); held_.pop_front()) {
    auto& [write, deadline] = held_.front();
    if (partition_.serving && write.index > offered_through_ && now < deadline) return deadline;
    write.answer();
  }
  return kNeverDue;
}

raft::Index IndexFeeder::mark_applied() {
  marked(partition_.applied);
  return partition_.applied;
}

// The entry at `index` left marks.
void IndexFeeder::marked(raft::Index index) {
  newest_mark_ = std::max(newest_mark_, index);
  if (index <= clean_through_ || (!mark_times_.empty() && index <= mark_times_.back().first)) return;
  const UpkeepTime now = UpkeepClock::now();
  if (mark_times_.empty() || (now - mark_times_.back().second >= kMarkTimeStep && mark_times_.size() < kMarkTimesMax)) {
    mark_times_.emplace_back(index, now);
  } else {
    mark_times_.back().first = index;
  }
}

void IndexFeeder::settled_through(raft::Index index) {
  clean_through_ = std::max(clean_through_, index);
  offered_through_ = std::max(offered_through_, index);
  while (!mark_times_.empty() && mark_times_.front().first <= clean_through_) mark_times_.pop_front();
}

// Nothing is fed from an index's own table.
UpkeepTime IndexFeeder::oldest_mark() const {
  return mark_times_.empty() || partition_.table->index_of ? kNeverDue : mark_times_.front().second;
}

std::chrono::milliseconds IndexFeeder::injected_lag() const {
  return services_.index_lag ? services_.index_lag(partition_.table->name) : std::chrono::milliseconds(0);
}

UpkeepTime IndexFeeder::due(UpkeepTime now) const { return std::min(marks_due(now), deletions_due_); }

UpkeepTime IndexFeeder::marks_due(UpkeepTime now) const {
  // The machine knows of marks before the store has them.
  if (oldest_mark() == kNeverDue || has_settled(partition_.applied)) return kNeverDue;
  return std::min(oldest_mark() + injected_lag(), now + kUpkeepInterval);  // the fault may be cleared at any time
}

void IndexFeeder::feed(StepDone done) {
  if (const UpkeepTime now = UpkeepClock::now(); marks_due(now) > now) return delete_marks({}, true, done);
  MarksToFeed marks{cursor_, {}};
  if (cursor_.empty()) {
    cycle_applied_ = partition_.applied;
    cycle_clean_ = true;
    // The marks that have stalled the feed are only in the rows.
    if (!is_stalled() && recent_.next(clean_through_, kUpkeepRows, cycle_applied_, marks.rows)) marks.cursor.reset();
  }
  marks.through = cycle_applied_;
  on_reader(*services_.index_memory, send_marked_items, std::move(marks),
            [this, done = std::move(done)](std::optional<FeedOutcome> outcome) {
              outcome ? fed(std::move(*outcome), done) : done(false);
            });
}

bool IndexFeeder::has_new_marks() const {
  return is_stalled() && offered_through_ < std::min(newest_mark_, partition_.applied) && injected_lag().count() == 0;
}

// Marks that are refused, or are no longer in memory, are left to the cycles.
void IndexFeeder::offer_new_marks(StepDone done) {
  MarksToFeed marks;
  raft::Index through = partition_.applied;
  (void)recent_.next(offered_through_, kUpkeepRows, through, marks.rows);
  on_reader(*services_.index_memory, send_marked_items, std::move(marks),
            [this, through, done = std::move(done)](std::optional<FeedOutcome> outcome) {
              if (!outcome) return done(false);
              offered_through_ = std::max(offered_through_, through);
              delete_marks(std::move(outcome->deletions), outcome->ok, done);
            });
}

void IndexFeeder::fed(FeedOutcome outcome, const StepDone& done) {
  cursor_ = std::move(outcome.cursor);
  if (outcome.lacks_room) {
    cycle_clean_ = false;
    if (!is_stalled()) offered_through_ = std::max(offered_through_, cycle_applied_);
  }
  if (!outcome.ok || outcome.skipped_damage) {
    cycle_clean_ = false;
    recent_.forget();  // so that what cannot be settled does not hold up the others
  }
  if (cursor_.empty()) {
    cycle_ended_ = true;
    if (cycle_clean_) settled_through(cycle_applied_);
  }
  if (!outcome.found_marks || unindexed() == 0) marks_waiting_ = 0;  // after a split some were the other half's
  delete_marks(std::move(outcome.deletions), outcome.ok && !outcome.lacks_room, done);
}

void IndexFeeder::delete_marks(std::vector<model::RowWrite> deletions, bool ok, const StepDone& done) {
  const size_t count = deletions.size();
  std::ranges::move(deletions, std::back_inserter(deletions_));
  if (deletions_.empty()) return done(ok);
  const UpkeepTime now = UpkeepClock::now();
  deletions_due_ = std::min(deletions_due_, now + kDeletionDelayMax);
  if (unindexed() == 0 && deletions_.size() < kDeletedTogetherMin && now < deletions_due_) return done(ok);
  deletions_due_ = kNeverDue;
  // The partition may have split since. The other half deletes its own marks.
  std::erase_if(deletions_, [this](const model::RowWrite& row) { return !replica_.applied_state().range.contains(row.key); });
  write_rows(std::exchange(deletions_, {}), [this, count, ok, done](bool written) {
    if (written) {
      marks_waiting_ -= std::min<uint64_t>(count, marks_waiting_);
    } else {
      recent_.forget();  // the rows are still there
    }
    done(ok && written);
  });
}

}  // namespace stator::actors
