// LeaderState: what a replica (replica.h) has only while it leads. It is created when Raft reports a won election and destroyed
// when that term ends, so nothing in it can leak into a later term. Writes that are in the log outlive it. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/replica/pipeline_depth.h"
#include "cluster/replica/refused_attempts.h"
#include "cluster/replica/replica_waiting.h"

namespace stator::cluster {

struct LeaderState {
  // The number of clients that wait in this state.
  size_t clients() const { return body.size() + early.size() + parked + looked_for.size() + outdated.size(); }

  raft::Term term = 0;
  raft::Index first_index = 0;  // the term's first entry

  // The entry that is being filled with the commands evaluated since the last proposal.
  std::vector<waiting::Proposed> body = {};
  std::vector<Answered> early = {};  // like `body`, but they are answered once the entry is proposed
  std::optional<model::Stamp> body_stamp = {};
  bool body_stamp_fixed = false;  // a step of a transaction has used it

  PipelineDepth entries_in_flight = {};
  PipelineDepth read_rounds = {};

  size_t parked = 0;                            // commands that the state machine holds
  std::map<uint64_t, Command> looked_for = {};  // by load: commands that wait to learn whether they are retries
  std::vector<Command> outdated = {};           // refused by a schema that is being replaced; the next one evaluates them again
  RefusedAttempts refused = {};

  uint32_t proposed_schema = 0;                      // the newest schema version proposed in this term
  std::optional<waiting::Splitting> splitting = {};  // proposed, but not applied
  std::optional<raft::Membership> desired_members = {};
};

}  // namespace stator::cluster
