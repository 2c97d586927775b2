// Where the archive has the source of a restore.
#pragma once

#include <optional>
#include <string>

#include "actors/backup/archive_client.h"
#include "api/operations/shared/export_record.h"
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

// Whether the client named no time, so that the record has the timestamp of its request.
bool wants_latest(const model::Table& target, const model::Restore& restore);
bool wants_latest(const api::ExportRecord& record);
// After a clock was set back, such a timestamp may be far in the future, or before writes that were acknowledged earlier. This
// then finds a moment that follows all writes so far to the table `uuid`, and waits until the archive has it. Otherwise it
// returns nothing, and `requested` is the moment.
ArchiveResult<std::optional<archive::Snapshot>> open_present(ArchiveClient& client, const archive::ObjectStore& store,
                                                             const std::string& uuid, model::Stamp requested);

}  // namespace stator::actors
