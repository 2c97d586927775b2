// From group 0's records to names in the archive.
#include "actors/backup/restore_place.h"

#include "actors/streams/holds.h"

namespace stator::actors {

ArchiveResult<RestorePlace> locate_restore(const cluster::ClusterState& state, const model::Restore& restore) {
  if (!restore.backup.empty()) {
    const std::string* document = state.documents.find({model::DocumentKind::kBackup, restore.backup});
    const auto backup = document != nullptr ? api::decode_backup(restore.backup, *document) : std::nullopt;
    if (!backup) return ArchiveFailure(ArchiveError{"The backup is gone", true});
    return RestorePlace{backup->source, {}};
  }
  const auto recovery = recovery_record_of(state, restore.uuid);
  if (!recovery) return ArchiveFailure(ArchiveError{"Point-in-time recovery was turned off for the source", true});
  const api::Timeline timeline = recovery->timeline_at(restore.time);
  if (const auto time = timeline.moment_for(restore.time); !time) return ArchiveFailure(ArchiveError{time.error(), true});
  return RestorePlace{{}, archive::recovery_folder(restore.uuid, timeline.since)};
}

ArchiveResult<archive::Snapshot> open_restore(const archive::ObjectStore& store, const RestorePlace& place, model::Stamp time,
                                              const std::optional<archive::OwnClock>& clock) {
  auto snapshot = place.timeline.empty() ? archive::open_backup(store, {place.manifest})
                                         : archive::open_recovery(store, place.timeline, time, time, clock);
  if (!snapshot) return archive_failure(snapshot.error());
  return std::move(*snapshot);
}

}  // namespace stator::actors
