// IndexFeeder: takes the marks of a partition's changed items to its table's global indexes (cluster/items/index_feed.h), and, in
// a cluster of one, holds answers to writes until the indexes show them.
//
// Marks are read in cycles, each of which takes those that existed when it began. If an index has no room for some entries, their
// marks stay for later cycles, and the feed is *stalled* until one succeeds. Meanwhile new marks are offered once ahead of the
// cycle, so that deletions do not wait for it.
#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "actors/upkeep/upkeep_task.h"
#include "cluster/items/recent_marks.h"

namespace stator::actors {

// In a cluster of one a write is answered once its indexes show it, or after this.
inline constexpr std::chrono::milliseconds kIndexWaitMax{1000};
// How exactly the age of the oldest mark is known, and how many moments are remembered for it.
inline constexpr std::chrono::milliseconds kMarkTimeStep{100};
inline constexpr size_t kMarkTimesMax = 1024;

struct FeedOutcome;

class IndexFeeder : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // The replica serves from now on.
  void begin();
  void observe();
  void hold(AwaitIndexes write);
  // Sends the answers that need not wait any longer, and returns the deadline of the next.
  UpkeepTime release_answers(UpkeepTime now);

  // The newest entry with a mark that an index has yet to receive; 0 if there is none.
  raft::Index unindexed() const { return newest_mark_ > clean_through_ ? newest_mark_ : 0; }
  // Whether the indexes have received every mark up to `index`.
  bool has_settled(raft::Index index) const { return clean_through_ >= index; }
  // Makes everything that is applied count as marked, and returns the applied index.
  raft::Index mark_applied();
  uint64_t marks() const { return marks_waiting_; }
  // kNeverDue if there is none.
  UpkeepTime oldest_mark() const;

  UpkeepTime due(UpkeepTime now) const;
  // Sends the next marks, or deletes those that are settled.
  void feed(StepDone done);
  bool is_stalled() const { return offered_through_ > clean_through_; }
  // Whether the feed is stalled, and has marks for offer_new_marks().
  bool has_new_marks() const;
  void offer_new_marks(StepDone done);
  // Whether all marks that there were have had their turn since the last call.
  bool take_cycle_end() { return std::exchange(cycle_ended_, false); }

 private:
  UpkeepTime marks_due(UpkeepTime now) const;
  void fed(FeedOutcome outcome, const StepDone& done);
  void delete_marks(std::vector<model::RowWrite> deletions, bool ok, const StepDone& done);
  void marked(raft::Index index);
  void settled_through(raft::Index index);
  std::chrono::milliseconds injected_lag() const;

  raft::Index newest_mark_ = 0;      // the newest entry that left marks
  raft::Index clean_through_ = 0;    // the indexes have seen every mark up to here
  raft::Index offered_through_ = 0;  // no response waits for the marks up to here; at least clean_through_
  uint64_t marks_seen_ = 0;          // the replica's count, as of the last look
  uint64_t marks_waiting_ = 0;       // roughly: counted by applied entries and settled marks
  cluster::RecentMarks recent_;      // those that need not be looked for
  std::string cursor_;               // where in the marks the cycle goes on; empty: it begins
  raft::Index cycle_applied_ = 0;    // as of the cycle's first step
  bool cycle_clean_ = true;
  bool cycle_ended_ = false;                // since take_cycle_end()
  std::vector<model::RowWrite> deletions_;  // of settled marks. They wait for more, at most until deletions_due_
  UpkeepTime deletions_due_ = kNeverDue;
  // When marks were left, the oldest first: of each moment the newest entry. None up to clean_through_.
  std::deque<std::pair<raft::Index, UpkeepTime>> mark_times_;
  std::deque<std::pair<AwaitIndexes, UpkeepTime>> held_;  // with their deadlines, in order
};

}  // namespace stator::actors
