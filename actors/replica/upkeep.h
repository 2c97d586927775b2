// Upkeep: the background work of a partition's leader as the leader sees it, and the inputs for it. A leader owns one for its
// term. A follower drops these inputs, except that it sends the response in AwaitIndexes at once.
#pragma once

#include <memory>
#include <variant>

#include "actors/runtime/continuations.h"
#include "cluster/log/split.h"
#include "model/ids.h"
#include "raft/entry.h"

namespace stator::actors {

// Some upkeep is due.
struct UpkeepTick {};
// The split that group 0 wants from the leader of `term`; null if it wants none.
struct DesiredSplit {
  raft::Term term = 0;
  std::shared_ptr<const cluster::Split> split;
};
// The answer to a write is to be sent once the table's global indexes have the entries up to `index`.
struct AwaitIndexes {
  raft::Index index = 0;
  Continuation answer;
};
// A read or a call that the leader started has ended.
struct Resume {
  Continuation run;
};
using UpkeepInput = std::variant<UpkeepTick, DesiredSplit, AwaitIndexes, Resume>;

// All calls come from the replica's turns.
class Upkeep {
 public:
  virtual ~Upkeep() = default;
  // The replica has applied entries, or has begun or ceased to serve. Its rows are in `space`.
  virtual void observe(model::SpaceId space) = 0;
  virtual void handle(UpkeepInput& input) = 0;
  // Whether too many marks wait for a global index that has no room for their entries.
  virtual bool has_stalled_backlog() const = 0;
};

}  // namespace stator::actors
