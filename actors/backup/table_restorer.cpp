// Lines of the archive to items of a table.
#include "actors/backup/table_restorer.h"

#include <algorithm>

#include "actors/backup/job_errors.h"
#include "actors/backup/region_archive.h"
#include "api/operations/shared/load_state.h"
#include "api/regions/restore_grant.h"

namespace stator::actors {
namespace {

api::ArchiveNews restore_news(api::ArchiveStep step, const model::Table& table, uint32_t attempt, const std::string& reason) {
  api::ArchiveNews news{step, table.name, reason};
  news.attempt = attempt;
  news.token = table.id.value;
  return news;
}

// The same moment may later be read from a newer copy of the items, in which they have other positions.
std::string identity_of(const archive::Snapshot& snapshot) {
  std::string identity = std::to_string(snapshot.time.micros);
  for (const auto* objects : {&snapshot.base.objects, &snapshot.changes}) {
    for (const archive::ObjectInfo& object : *objects) identity += " " + object.name + " " + std::to_string(object.checksum);
  }
  return identity;
}

// Removes the objects that have only the base's first `items` items, and returns how many those are. The filler's count can be
// used for this, since deleted items only make it smaller. Changes of the removed items are then loaded again, as new items.
uint64_t drop_loaded_objects(archive::Base& base, uint64_t items) {
  uint64_t dropped = 0;
  auto object = base.objects.begin();
  for (; object != base.objects.end() && object->count != 0 && dropped + object->count <= items; ++object)
    dropped += object->count;
  base.objects.erase(base.objects.begin(), object);
  base.items -= dropped;
  return dropped;
}

ArchiveResult<archive::Snapshot> open_located(const archive::ObjectStore& store, const ArchiveResult<RestorePlace>& place,
                                              model::Stamp time, const std::optional<archive::OwnClock>& clock) {
  if (!place.ok()) return ArchiveFailure(place.error());
  return open_restore(store, *place, time, clock);
}

}  // namespace

ArchiveResult<void> fail_restore(ArchiveClient& client, const model::Table& table, uint32_t attempt, const std::string& reason) {
  const auto told = client.report(restore_news(api::ArchiveStep::kRestoreFailed, table, attempt, reason));
  if (!told.ok()) return ArchiveFailure(told.error());
  return ArchiveFailure(ArchiveError{"The restore of table " + table.name + " failed: " + reason, true});
}

ArchiveResult<bool> TableRestorer::load(const model::Restore& restore) {
  const auto remote = api::remote_restore(restore);
  const ArchiveServices& services = client_.services();
  if (remote) {
    const RegionArchive store(client_, remote->region, api::restore_grant_name(table_.name, remote->restore));
    return load_from(store,
                     open_located(store, store.locate(), restore.time, std::nullopt));  // that region has judged by its own clock
  }
  const archive::ObjectStore& store = client_.store();
  if (wants_latest(table_, restore)) {
    auto present = open_present(client_, store, restore.uuid, restore.time);
    if (!present.ok()) return ArchiveFailure(present.error());
    if (std::optional<archive::Snapshot>& snapshot = *present) return load_from(store, std::move(*snapshot));
  }
  return load_from(store,
                   open_located(store, locate_restore(*services.desired_state(), restore), restore.time, services.clock()));
}

// The snapshot is opened first, so that an archive that cannot be reached leaves the table empty.
ArchiveResult<bool> TableRestorer::load_from(const archive::ObjectStore& store, ArchiveResult<archive::Snapshot> snapshot) {
  if (!snapshot.ok()) return ArchiveFailure(snapshot.error());
  for (const auto* objects : {&snapshot->base.objects, &snapshot->changes}) {
    for (const archive::ObjectInfo& object : *objects) archived_bytes_ += object.bytes;
  }
  if (auto begun = filler_.begin(failures_ != 0); !begun.ok() || !*begun) return begun;
  if (auto added = filler_.add_source(identity_of(*snapshot)); !added) return archive_failure(added.error());
  const uint64_t loaded = drop_loaded_objects(snapshot->base, filler_.stored());
  filler_.continue_after(loaded);
  ArchiveClient::set_progress(loaded, loaded + snapshot->base.items);
  archive::Scratch scratch = client_.services().scratch;
  scratch.folder += "/" + table_.uuid;
  const auto done =
      archive::read_moment_items(store, *snapshot, scratch, [this](std::string_view /*json*/, archive::KeyedItem item) {
        return filler_.add(std::move(item.key), std::move(item.item));
      });
  if (!done) return archive_failure(done.error());
  return true;
}

ArchiveResult<void> TableRestorer::run() {
  const model::Restore restore = table_.restore.value_or(model::Restore{});
  // If an earlier attempt has stored all items, only the indexes are left.
  const ArchiveResult<bool> loaded = api::awaits_items(table_) ? load(restore) : true;
  if (loaded.ok() && !*loaded) return {};
  if (auto done = loaded.ok() ? filler_.finish() : ArchiveFailure(loaded.error()); !done.ok()) {
    const uint32_t failures = std::max(failures_, api::load_failures(restore));
    const auto failure = failure_of_job(done.error(), ErrorPlace::kCluster, {failures, archived_bytes_});
    return failure ? fail_restore(client_, table_, filler_.attempt(), failure->message) : done;
  }
  const auto told = client_.report(restore_news(api::ArchiveStep::kRestoreDone, table_, filler_.attempt(), {}));
  if (!told.ok()) return ArchiveFailure(told.error());
  return {};
}

}  // namespace stator::actors
