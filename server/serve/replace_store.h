// What a node of a cluster does first where its last process left its data folder marked as damaged
// (storage/files/damage_mark.h): it asks the cluster to do without it. Once group 0 has agreed (cluster/metadata/condemn_plan.h)
// the folder is wiped, and the node comes back as a new incarnation, which gets everything from the others. Killed at any moment
// of that, it goes on with its next start. If the mark names replicas, only those are replaced and the folder stays.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "model/ids.h"
#include "model/master_key.h"
#include "server/settings/config.h"
#include "storage/files/env.h"

namespace stator::server {

enum class StoreReplaced {
  kSound,    // nothing is marked, or not any more
  kWiped,    // `config` names the cluster's nodes and this one's number now, so that it is taken in again
  kNotYet,   // the others could not do without it for a while: start with what there is, and ask again
  kRefused,  // nobody can say that it may be wiped: that is left to the operator. The log says why
  kStopped,  // a signal came
};

// Blocks for up to half a minute. Requires config.cluster, and that stop signals are blocked. `replaced` gets the replicas that the
// cluster has replaced instead of the folder.
StoreReplaced replace_damaged_store(storage::FileSystem& files, ServeConfig& config, std::string_view version,
                                    const std::shared_ptr<const model::MasterKeys>& keys, std::vector<model::ReplicaId>& replaced);

}  // namespace stator::server
