// How far the replicas of a node are from counting for their groups. The node's replica of group 0 counts as one. Any thread.
#pragma once

#include <cstddef>
#include <map>

#include "actors/metadata/cluster_view.h"

namespace stator::actors {

struct RebuildProgress {
  size_t rebuilt = 0;
  size_t replicas = 0;
};

// The nodes that have replicas which began empty and do not vote yet. Until they do, their groups cannot lose another member.
std::map<model::NodeId, RebuildProgress> rebuilding_nodes(const ClusterView& view);

// Which evidence shows that a follower has caught up.
enum class LagEvidence : uint8_t {
  kLeaders,  // its leader reports that no member lags. A follower that has only received heartbeats cannot tell what it lacks.
  kOwn,      // it has applied nearly all that it knows to be committed
};

// Whether every replica of this node has a leader, votes, and has caught up.
bool replicas_caught_up(const ClusterView& view, LagEvidence evidence);

}  // namespace stator::actors
