// ReportSchedule: which peers get a node's periodic report of all that it leads. A report that differs from the last one goes to
// all. One that differs only in its counts (items, bytes, load, capacity) goes to group 0's leader, which acts on them, and
// to a few others in turn, which only show them. Otherwise every node would read about every partition in every round. Pure; one
// thread at a time.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cluster/wire/request_wire.h"
#include "model/ids.h"

namespace stator::cluster {

// Peers whose turn it is in one round. With 63 nodes each has a turn every eighth round.
inline constexpr size_t kReportTurnsPerRound = 8;

class ReportSchedule {
 public:
  // Starts a round: those of `report.reaches` that get `report`. `metadata_leader`: none if it is not known.
  std::vector<model::NodeId> recipients(Report report, model::NodeId metadata_leader);
  // Some peer may know something else than the last round's report, so the next one goes to all.
  void tell_all_next() { told_.clear(); }

 private:
  std::string told_;  // the report that all peers have, encoded without its counts; empty: there is none
  size_t next_turn_ = 0;
};

}  // namespace stator::cluster
