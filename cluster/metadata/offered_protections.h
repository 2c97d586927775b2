// What a cluster tells other regions about its protections. Pure.
#pragma once

#include "api/internal/requirements.h"
#include "cluster/metadata/cluster_state.h"
#include "cluster/metadata/state_view.h"

namespace stator::cluster {

// Only what it requires counts, since any other protection may be gone after the next restart of a node.
inline model::Protections offered_protections(const ClusterState& state) {
  model::Protections offered = api::find_requirements(StateView(state)).required;
  if (!state.bootstrapped()) offered.set(model::Protection::kClusterTls, model::kUnusedLevel);
  return offered;
}

}  // namespace stator::cluster
