// A node whose data folder is damaged wipes it, comes back as a new incarnation, and gets everything anew from the others. That
// is the loss of a folder, made on purpose: so it has to wait until the others can do without this one, and no two may do it at
// a time. Group 0's leader says when, in group 0's log:
//
//   CondemnFolder ──▶ NodeRecord::condemned: this one may be wiped, no other may ──▶ RegisterNode of the new folder: no more
//
// From then on the groups say that they are not whole yet, and why_not_spared() holds the next one back.
//
// If only some replicas have lost rows, ReplaceReplicas gives those new ids under the same conditions, and the folder stays. Pure.
#pragma once

#include <string>
#include <vector>

#include "api/error.h"
#include "cluster/log/log_entry.h"
#include "cluster/log/metadata_command.h"
#include "cluster/metadata/placement.h"
#include "cluster/metadata/sight.h"

namespace stator::cluster {

// Why `node` and all that it holds cannot be missed now, for its log; empty: they can. A node of `sight` is live where it is
// reached with the folder that `state` names. REQUIRES: `node` is in `state`.
std::string why_not_spared(const ClusterState& state, const Sight& sight, model::NodeId node);

struct SparedReplicas {
  ReplaceReplicas command;  // for some or all of those that the cluster can do without
  size_t waiting = 0;       // the others that the node still has
  std::string why;          // one of those has to wait
};
// Which of a node's damaged replicas can be replaced now. `sight` is as for why_not_spared().
SparedReplicas find_spared_replicas(const ClusterState& state, const Sight& sight, model::NodeId node,
                                    const std::vector<model::ReplicaId>& damaged);

// What the commands change (metadata_command.h).
api::Result<std::vector<MetadataChange>> plan_condemnation(const ClusterState& state, const CondemnFolder& command);
api::Result<std::vector<MetadataChange>> plan_replacement(const ClusterState& state, const ReplaceReplicas& command,
                                                          const LiveNodes& live);

}  // namespace stator::cluster
