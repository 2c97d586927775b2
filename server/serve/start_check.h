// What a node checks before it opens its data folder, and what it tells the other nodes about its configuration.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "cluster/wire/node_profile.h"
#include "model/master_key.h"
#include "model/result.h"
#include "server/settings/config.h"
#include "storage/files/cluster_file.h"

namespace stator::server {

// For ClusterOptions::profile. The function sees reloaded keys. `keys` may be null. REQUIRES: config.cluster.
std::function<cluster::NodeProfile()> profile_source(const ServeConfig& config, std::shared_ptr<const model::MasterKeys> keys,
                                                     bool encrypted);

// Fails if the folder is a copy of that of a running node, or is new and has no key for --auth on, or would be encrypted with
// another key than the cluster's. Nodes that do not respond within two seconds are no obstacle. Also fails, even for a single
// process, if the folder would be newly encrypted with a key inside it (master_key_place.h).
model::Result<void, std::string> check_before_start(storage::FileSystem& disk, const ServeConfig& config,
                                                    const std::shared_ptr<const model::MasterKeys>& keys,
                                                    std::string_view version);

}  // namespace stator::server
