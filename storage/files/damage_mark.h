// DIR/stores/DAMAGED: says, for the next start, that a node's store is damaged and why, so that the start first asks the
// cluster to do without it (docs/operate/disks.md). It goes with the store when that is wiped. Any thread, one at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "model/ids.h"
#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

// Durable. Requires that DataFolder::open() has made the folder.
// With `replicas`, the cluster has to replace only those. Versions that do not know that replace the whole store.
Result<void> mark_damaged(FileSystem& files, const std::string& folder, const std::string& why,
                          const std::vector<model::ReplicaId>& replicas = {});
// Why; nullopt: it is not marked.
std::optional<std::string> damage_mark(FileSystem& files, const std::string& folder);
// The replicas that the mark names. Empty if it is for the whole store, or if there is none.
std::vector<model::ReplicaId> marked_replicas(FileSystem& files, const std::string& folder);
Result<void> remove_damage_mark(FileSystem& files, const std::string& folder);

}  // namespace stator::storage
