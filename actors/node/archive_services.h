// Where a node's backups, exports and temporary files go.
#pragma once

#include <memory>

#include "actors/backup/archive_client.h"
#include "actors/node/node_options.h"
#include "actors/node/node_storage.h"

namespace stator::actors {

// The references outlive the result.
ArchiveServices archive_services(const NodeOptions& options, const NodeStorage& storage, NodeContext& context,
                                 monitoring::Metrics& metrics);

}  // namespace stator::actors
