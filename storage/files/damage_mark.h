// DIR/stores/DAMAGED: says, for the next start, that a node's store is damaged and why, so that the start first asks the
// cluster to do without it (docs/operate/disks.md). It goes with the store when that is wiped. Any thread, one at a time.
#pragma once

#include <optional>
#include <string>

#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

// Durable. Requires that DataFolder::open() has made the folder.
Result<void> mark_damaged(FileSystem& files, const std::string& folder, const std::string& why);
// Why; nullopt: it is not marked.
std::optional<std::string> damage_mark(FileSystem& files, const std::string& folder);

}  // namespace stator::storage
