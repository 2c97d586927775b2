// JobLeases decides whether this node runs a job that copies a table. A leader starts such a job, but the node that has made
// progress keeps it by announcing a lease to its peers in every round of planning. Leases only save work: the jobs stay correct
// if two nodes run them (docs/internals/jobs.md). Time is counted in rounds, so no lease expires while this node is paused.
// Any thread.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "model/ids.h"
#include "os/mutex.h"

namespace stator::actors {

class JobLeases {
 public:
  using Names = std::set<std::string>;
  static constexpr int kValidRounds = 50;    // five seconds, which outlasts a reconnection
  static constexpr size_t kLeasesMax = 256;  // of one node; further jobs follow their leaders

  struct Position {
    bool leads = false;     // this node is the leader that starts the job
    bool can_keep = false;  // it is healthy, and has progress that another node would have to repeat
  };
  // Whether this node may start steps of the job. Also takes or renews its lease, so ask in every round.
  bool should_run(const std::string& job, Position position);
  // Returns the leases to announce, or nothing if there were none in this round or the previous one.
  std::optional<Names> end_round();
  // Replaces the peer's earlier announcement.
  void receive(model::NodeId peer, Names jobs);

 private:
  struct Announcement {
    Names jobs;
    int age = 0;  // in rounds
  };

  os::Mutex mutex_;
  std::map<model::NodeId, Announcement> peers_ GUARDED_BY(mutex_);
  Names own_ GUARDED_BY(mutex_);  // of this round
  bool had_leases_ GUARDED_BY(mutex_) = false;
};

}  // namespace stator::actors
