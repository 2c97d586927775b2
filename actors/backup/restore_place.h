// Where the archive has the source of a restore.
#pragma once

#include <string>

#include "actors/backup/archive_client.h"
#include "archive/snapshot.h"

namespace stator::actors {

// One of the two is empty.
struct RestorePlace {
  std::string manifest;  // of a backup
  std::string timeline;  // its folder
};

ArchiveResult<RestorePlace> locate_restore(const cluster::ClusterState& state, const model::Restore& restore);
ArchiveResult<archive::Snapshot> open_restore(const archive::ObjectStore& store, const RestorePlace& place, model::Stamp time,
                                              const std::optional<archive::OwnClock>& clock);

}  // namespace stator::actors
