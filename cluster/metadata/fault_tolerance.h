// Answers whether nodes or zones can be lost now: whether the metadata and every partition would keep a majority of their voters.
// The choice of voters, the operator's commands, the status and the alerts all ask here. Pure.
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/metadata/sight.h"

namespace stator::cluster {

// The voters of one Raft group. One that is merely behind counts as working, because it votes and catches up. One whose disk is
// full does not, because a majority that needs it refuses writes.
struct VoterSet {
  size_t voters = 0;
  std::set<model::NodeId> working = {};

  bool survives(const std::set<model::NodeId>& lost) const;
  auto operator<=>(const VoterSet&) const = default;
};

// A node of `sight` must be live only if it runs with the data folder that the cluster knows. If only the survival of past writes
// matters, `needs_room` is false.
VoterSet voters_of(const Partition& partition, const Sight& sight, bool needs_room = true);

// What has no majority.
struct Outage {
  bool metadata = false;
  size_t partitions = 0;

  bool any() const { return metadata || partitions != 0; }
};

class FaultTolerance {
 public:
  // Of the whole cluster, as it is now.
  FaultTolerance(const ClusterState& state, const Sight& sight, bool needs_room = true);
  // Of the metadata alone, if it had these voters.
  FaultTolerance(const std::map<model::NodeId, NodeRecord>& nodes, VoterSet metadata);

  Outage outage_without(const std::set<model::NodeId>& lost) const;

  // Those that cannot be lost, in order. During an outage these are all.
  std::vector<model::NodeId> critical_nodes() const;
  std::vector<std::string> critical_zones() const;
  // What can be lost of the nodes that are still running, in words.
  std::string describe(const Sight& sight) const;

 private:
  std::map<std::string, std::set<model::NodeId>> zones_;
  VoterSet metadata_;
  std::map<VoterSet, size_t> partitions_;  // counted, since many have the same nodes
};

// Tells an operator what stopping the node would break, and why. Empty if it can be stopped.
std::string why_not_stopped(const ClusterState& state, const Sight& sight, model::NodeId node, bool needs_room = true);

// Says what the cluster cannot lose although it has enough nodes or zones for that. Empty if there is nothing.
std::string describe_low_tolerance(const ClusterState& state, const Sight& sight);

}  // namespace stator::cluster
