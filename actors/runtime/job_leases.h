// JobLeases decides whether this node runs a job that copies a table. A leader starts such a job, but the node that has made
// progress keeps it by announcing a lease to its peers in every round of planning. Leases only save work: the jobs stay correct
// if two nodes run them (docs/internals/jobs.md). Time is counted in rounds, so no lease expires while this node is paused.
// It belongs to the backup actor.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace stator::actors {

class JobLeases {
 public:
  using Names = std::set<std::string>;
  static constexpr int kValidRounds = 50;    // five seconds, which outlasts a reconnection
  static constexpr size_t kLeasesMax = 256;  // of one node; further jobs follow their leaders

  // The leases of other nodes, which are in the PeerTable (actors/metadata/peer_state.h).
  struct Peers {
    std::function<bool(const std::string& job)> is_leased;
    std::function<void(int valid_rounds)> age_leases;
  };
  explicit JobLeases(Peers peers) : peers_(std::move(peers)) {}

  struct Position {
    bool leads = false;     // this node is the leader that starts the job
    bool can_keep = false;  // it is healthy, and has progress that another node would have to repeat
  };
  // Whether this node may start steps of the job. Also takes or renews its lease, so ask in every round.
  bool should_run(const std::string& job, Position position);
  // Returns the leases to announce, or nothing if there were none in this round or the previous one.
  std::optional<Names> end_round();

 private:
  const Peers peers_;
  Names own_;  // of this round
  bool had_leases_ = false;
};

}  // namespace stator::actors
