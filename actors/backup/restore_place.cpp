// From group 0's records to names in the archive.
#include "actors/backup/restore_place.h"

#include <algorithm>
#include <utility>

#include "actors/backup/table_copier.h"
#include "actors/streams/holds.h"
#include "api/regions/restore_grant.h"

namespace stator::actors {
namespace {

constexpr std::chrono::milliseconds kVisitPollInterval{250};
constexpr std::chrono::minutes kVisitTimeout{5};  // then the job tries again, since the timeline may have ended

// The timeline's progress, once it has items and `is_enough` holds.
ArchiveResult<archive::Progress> await_progress(ArchiveClient& client, const archive::ObjectStore& store,
                                                const std::string& folder,
                                                const std::function<bool(const archive::Progress&)>& is_enough) {
  const auto deadline = JobClock::now() + kVisitTimeout;
  do {
    auto found = archive::read_progress(store, folder);
    if (!found) return archive_failure(found.error());
    std::optional<archive::Progress>& progress = *found;
    if (progress && !progress->bases.empty() && is_enough(*progress)) return std::move(*progress);
  } while (JobClock::now() < deadline && client.wait(kVisitPollInterval));
  return ArchiveFailure(ArchiveError{"The archive does not have the table's latest changes yet"});
}

ArchiveResult<archive::Snapshot> open_after_next_visit(ArchiveClient& client, const archive::ObjectStore& store,
                                                       const model::Table& table, const std::string& folder) {
  const auto earlier = await_progress(client, store, folder, [](const archive::Progress&) { return true; });
  if (!earlier.ok()) return ArchiveFailure(earlier.error());
  TableCopier copier(client, table);
  const auto written = copier.find_ends();
  if (!written.ok()) return ArchiveFailure(written.error());
  const model::Stamp moment = std::max(written->highest, earlier->bases.back().time);
  const auto ends = copier.find_ends(moment);
  if (!ends.ok()) return ArchiveFailure(ends.error());
  if (ends->closed < moment) return ArchiveFailure(ArchiveError{"A partition of the table is being split"});
  const auto progress = await_progress(client, store, folder, [&](const archive::Progress& one) {
    return one.last_moment() >= moment && std::ranges::all_of(ends->last, [&](const auto& end) {
             const auto next = one.next.find(end.first);
             return next != one.next.end() && next->second > end.second;
           });
  });
  if (!progress.ok()) return ArchiveFailure(progress.error());
  auto snapshot = archive::open_timeline(store, folder, *progress, moment);
  if (!snapshot) return archive_failure(snapshot.error());
  return std::move(*snapshot);
}

}  // namespace

bool wants_latest(const model::Table& target, const model::Restore& restore) {
  return restore.backup.empty() && restore.time == target.created && !api::remote_restore(restore);
}

bool wants_latest(const api::ExportRecord& record) { return !record.incremental() && record.time == record.started; }

ArchiveResult<std::optional<archive::Snapshot>> open_present(ArchiveClient& client, const archive::ObjectStore& store,
                                                             const std::string& uuid, model::Stamp requested) {
  using Present = std::optional<archive::Snapshot>;
  const auto state = client.services().desired_state();
  const auto recovery = recovery_record_of(*state, uuid);
  const model::Table* table = recovery && recovery->on() ? ArchiveClient::find(*state, recovery->table, uuid) : nullptr;
  if (!recovery || table == nullptr) return Present();
  const std::string folder = archive::recovery_folder(uuid, recovery->current().since);
  if (!client.services().clock().is_future(requested) && !recovery->awaits(requested)) {
    const auto progress = archive::read_progress(store, folder);
    if (!progress) return archive_failure(progress.error());
    if (!progress->value_or(archive::Progress{}).repeated.around(requested)) return Present();
  }
  auto snapshot = open_after_next_visit(client, store, *table, folder);
  if (!snapshot.ok()) return ArchiveFailure(snapshot.error());
  return Present(std::move(*snapshot));
}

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
