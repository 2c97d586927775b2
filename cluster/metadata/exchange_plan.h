// Finds two replicas whose exchange evens out the bytes of their nodes (rebalance.h). Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "cluster/metadata/cluster_state.h"

namespace stator::cluster {

// A replica and its bytes.
struct Burden {
  const Partition* partition = nullptr;
  const ReplicaPlace* place = nullptr;
  uint64_t weight = 0;
};
// One goes to another node, and one comes back from there; null: none does, since there were fewer.
struct Exchange {
  Burden there, back;
  model::NodeId to;
  uint64_t gain = 0;  // what both carry differs by twice as much less
};
using MayGo = std::function<bool(const Burden&, model::NodeId)>;

// The one that gains most, of the fullest node that can give something away. `counts`: of nodes that may carry any.
Exchange best_exchange(const std::vector<Burden>& burdens, const std::map<model::NodeId, size_t>& counts, uint64_t gain_min,
                       const MayGo& may_go);

}  // namespace stator::cluster
