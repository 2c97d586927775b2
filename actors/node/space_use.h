// Adds up the space of each table, and holds it against the table's limit. The time grows with the number of partitions. Any
// thread.
#pragma once

#include <cstdint>

#include "actors/metadata/cluster_view.h"
#include "net/admin/space_document.h"

namespace stator::actors {

enum class SpaceScope : uint8_t {
  kCluster,  // all partitions, as their leaders report them
  kNode,     // the replicas of this node
};

net::SpaceDocument measure_space(const ClusterView& view, SpaceScope scope);

// Tells each replica of this node whether its table is over its limit. Returns whether there are any limits, which
// the next call takes as `had_limits`.
bool enforce_space_limits(const ClusterView& view, bool had_limits);

}  // namespace stator::actors
