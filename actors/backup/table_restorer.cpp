// Lines of the archive to items of a table.
#include "actors/backup/table_restorer.h"

#include <algorithm>

#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/load_state.h"

namespace stator::actors {
namespace {

constexpr uint32_t kMissingMax = 3;  // attempts for which shared storage may not show an object yet

api::ArchiveNews restore_news(api::ArchiveStep step, const model::Table& table, uint32_t attempt, const std::string& reason) {
  api::ArchiveNews news{step, table.name, reason};
  news.attempt = attempt;
  news.token = table.id.value;
  return news;
}

}  // namespace

ArchiveResult<void> fail_restore(ArchiveClient& client, const model::Table& table, uint32_t attempt, const std::string& reason) {
  const auto told = client.report(restore_news(api::ArchiveStep::kRestoreFailed, table, attempt, reason));
  if (!told.ok()) return ArchiveFailure(told.error());
  return ArchiveFailure(ArchiveError{"The restore of table " + table.name + " failed: " + reason, true});
}

ArchiveResult<archive::Snapshot> TableRestorer::open(const model::Restore& restore) const {
  const auto state = client_.services().wish();
  const auto opened = [](archive::Result<archive::Snapshot> snapshot) -> ArchiveResult<archive::Snapshot> {
    if (!snapshot) return archive_failure(snapshot.error());
    return std::move(*snapshot);
  };
  if (!restore.backup.empty()) {
    const std::string* document = state->documents.find({model::DocumentKind::kBackup, restore.backup});
    const auto backup = document ? api::decode_backup(restore.backup, *document) : std::nullopt;
    if (!backup) return ArchiveFailure(ArchiveError{"The backup is gone", true});
    return opened(archive::open_backup(client_.store(), {backup->source}));
  }
  const std::string* document = state->documents.find({model::DocumentKind::kRecovery, restore.uuid});
  const auto recovery = document ? api::decode_recovery(*document) : std::nullopt;
  if (!recovery) return ArchiveFailure(ArchiveError{"Point-in-time recovery was turned off for the source", true});
  const api::Timeline timeline = recovery->timeline_at(restore.time);
  const auto time = timeline.moment_for(restore.time);
  if (!time) return ArchiveFailure(ArchiveError{time.error(), true});
  return opened(archive::open_recovery(client_.store(), archive::recovery_folder(restore.uuid, timeline.since), *time));
}

ArchiveResult<bool> TableRestorer::load(const model::Restore& restore) {
  const auto snapshot = open(restore);  // first, so that an archive that cannot be reached leaves the table empty
  if (!snapshot.ok()) return ArchiveFailure(snapshot.error());
  if (auto begun = filler_.begin(failures_ != 0); !begun.ok() || !*begun) return begun;
  archive::Scratch scratch = client_.services().scratch;
  scratch.folder += "/" + table_.uuid;
  const auto done =
      archive::read_moment_items(client_.store(), *snapshot, scratch, [this](std::string_view /*json*/, archive::KeyedItem item) {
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
    const bool hopeless = done.error().lasting || (done.error().missing && failures >= kMissingMax);
    return hopeless ? fail_restore(client_, table_, filler_.attempt(), done.error().text) : done;
  }
  const auto told = client_.report(restore_news(api::ArchiveStep::kRestoreDone, table_, filler_.attempt(), {}));
  if (!told.ok()) return ArchiveFailure(told.error());
  return {};
}

}  // namespace stator::actors
