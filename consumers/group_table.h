// GroupTable: the rows of a consumer group, in an ordinary table of the cluster that it reads from (kGroupsTable), so that they
// are as safe as the data. A key of the table is {TABLE/GROUP, row}:
//
//   start             time, created, stream, noted, fromSnapshot: see GroupStart. What went wrong: failures, givenUp, gaps,
//                     problem, problemAt
//   member/ID         beat, generation, limits, snapshots: see GroupMember
//   shardId-...       stream, owner, epoch, busy, place, resume ("PLACE ITERATOR"), and waited ("EPOCH SECONDS"): see ShardLease
//   snapshot          the same, for the group's snapshot
//   stream/LABEL      no attributes: see GroupRows::awaited
//   generation        id, and either rewoundAt, time and unfinished, or deletedAt. Members add the rest of GroupStart
//   g/ID/ROW          the rows of shards and streams in that generation
//
// To rewind or delete a group is to replace its row `generation`, and members do the rest. A new generation has no leases and its
// own GroupStart, so a member that has not noticed it yet changes only rows that no longer count. The first generation has an
// empty id and no such row. The console writes that row too (net/console/web/group_actions.js).
//
// Each change of a shard's row is conditional on its epoch: who was taken for dead changes nothing when it comes back.
// Clients can overwrite or delete any row, so nothing that is read is trusted.
// Blocking; one thread at a time.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/internal/groups_table.h"
#include "consumers/client_names.h"
#include "consumers/group_plan.h"

namespace stator::consumers {

using api::kGroupsTable;

// What a problem adds to the group's counters.
struct ProblemCounts {
  uint64_t failures = 0;  // events that were not taken
  uint64_t given_up = 0;  // records
  uint64_t gaps = 0;      // runs of records that were trimmed unread
};

// All rows of a group.
struct GroupRecord {
  std::string name;  // "TABLE/GROUP"
  GroupRows rows;
  std::vector<std::string> damaged;  // rows that cannot be used
  bool has_start = false;            // the row `start`, which holds the rest
  GroupStart start;
  ProblemCounts counts;
  uint64_t problem_at = 0;
  std::string problem;
  double first_created = 0;           // `created` of the row `start`, which a rewind keeps
  double rewound_at = 0;              // 0: the generation did not begin with a rewind
  std::string unfinished;             // the label of the oldest stream that the group had not finished at the rewind
  bool after_deletion = false;        // it began with a deletion
  std::vector<std::string> outdated;  // rows of earlier generations
};
// Those of a table's groups, or of all where that is empty, in order of name. Deleted groups are left out.
model::Result<std::vector<GroupRecord>, ServiceError> list_groups(ClusterApi& client, const std::string& table);

class GroupTable {
 public:
  // `group`: "TABLE/GROUP".
  GroupTable(std::unique_ptr<ClusterApi> client, std::string group) : client_(std::move(client)), group_(std::move(group)) {}

  using Done = model::Result<void, ServiceError>;
  // Makes the table where there is none.
  Done open();
  // The methods for the start and for streams apply to the generation of the last read().
  // Sets those parts of the group's start that are not set.
  Done start(const GroupStart& start);
  // All streams before the one with this label are finished. Does nothing unless that one is noted.
  Done advance(const std::string& stream);
  // Raises GroupStart::noted.
  Done note(const std::string& stream);
  model::Result<GroupRecord, ServiceError> read();
  Done remove(const std::string& row);

  // Has the group read again from `time`, in seconds since 1970; 0: from the oldest record. `seen` is the last read(). false: it
  // has no start, because it has been deleted meanwhile.
  model::Result<bool, ServiceError> rewind(const GroupRecord& seen, double time, double now, bool from_snapshot = false);
  // Deletes the group in one step, so that its members end, and then removes its rows.
  Done retire();

  Done join(const GroupMember& member);
  // false: others have taken it for dead.
  model::Result<bool, ServiceError> beat(const GroupMember& member);
  Done leave(const GroupMember& member);

  // false: somebody else was first, or has the shard by now. With `gap`, the problem's text, a gap is counted in the same
  // transaction, since the change removes the last sign of it.
  model::Result<bool, ServiceError> take(const ShardLease& seen, const std::string& owner, const std::string& gap = {});
  model::Result<bool, ServiceError> mark_end(const ShardLease& own);
  // A lease that is over is saved only if its row has the same end_mark.
  model::Result<bool, ServiceError> save(const ShardLease& own);
  model::Result<bool, ServiceError> give(const ShardLease& own);
  // Stores ShardLease::waited_seconds, unless the shard has a new owner.
  Done save_wait(const ShardLease& seen);
  model::Result<bool, ServiceError> forget(const ShardLease& seen, const std::string& gap = {});
  // Writes a deleted lease back, without an owner, unless the shard has a new one. Its end has to be read again.
  Done restore(ShardLease lease);
  // Replaces the positions of these shards, as long as `snapshot` has its epoch and its end_mark.
  Done set_positions(const ShardLease& snapshot, const std::vector<ShardLease>& leases);

  Done await_stream(const std::string& label);
  // false: somebody else was first.
  model::Result<bool, ServiceError> forget_stream(const std::string& label, const std::string& gap = {});

  Done report(const std::string& problem, ProblemCounts counts);
  // Removes the rows, but not `kept`. A member that goes on finds that it has nothing.
  Done erase(std::string_view kept = {});

 private:
  Done call(std::string_view operation, const std::string& body);
  model::Result<bool, ServiceError> change(std::string_view operation, const std::string& body);
  model::Result<bool, ServiceError> change_with_gap(std::string_view action, const std::string& body, const std::string& gap);
  std::string report_body(const std::string& problem, ProblemCounts counts) const;
  Done change_if_possible(std::string_view operation, const std::string& body);
  std::string keyed(std::string_view row) const;
  std::string keyed(const ShardLease& lease) const;
  std::string new_generation(const std::string& attributes, std::string_view condition = {}) const;
  Done change_start(const std::string& generation, std::string_view update, std::string condition, std::string_view names,
                    std::string values);

  const std::unique_ptr<ClusterApi> client_;
  const std::string group_;
  std::string generation_;
  bool has_start_ = false;  // at the last read
};

}  // namespace stator::consumers
