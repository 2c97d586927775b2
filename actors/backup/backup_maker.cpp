// A table to a backup.
#include "actors/backup/backup_maker.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "actors/runtime/clock.h"
#include "archive/cleanup.h"

namespace stator::actors {
namespace {

bool is_backup_deleted(const ArchiveClient& client, const std::string& id) {
  const auto state = client.services().wish();
  const std::string* document = state->documents.find({model::DocumentKind::kBackup, id});
  const auto backup = document != nullptr ? api::decode_backup(id, *document) : std::nullopt;
  return !backup || backup->status == api::BackupRecord::Status::kDeleted;
}

// The moment of the request, unless the items show a later write. Clients are told milliseconds, so that is rounded up to one.
// The last backup of a deleted table is later than its timelines, which tells `stator restore` that the table is gone.
model::Stamp backup_moment(const api::BackupRecord& backup, model::Stamp written) {
  if (backup.system()) return std::max(written, model::Stamp{wall_clock_micros()});
  return written <= backup.created ? backup.created : model::Stamp{(written.micros + 999) / 1000 * 1000};
}

// Continues the earlier attempt's copy, or begins one. The result is that of `attempt`.
ArchiveResult<TableCopy*> open_copy(ArchiveClient& client, TableCopier& copier, const std::string& id, uint64_t owner,
                                    BackupAttempt& attempt) {
  if (std::exchange(attempt.owner, owner) != owner) attempt.copy.reset();  // its folder names the former owner
  if (attempt.copy) {
    TableCopy& earlier = *attempt.copy;
    const auto resumed = copier.resume(earlier);
    if (!resumed.ok()) return ArchiveFailure(resumed.error());
    if (*resumed) return &earlier;
    attempt.copy.reset();
  }
  if (!attempt.unfinished.empty()) {
    if (auto removed = archive::remove_all(client.store(), attempt.unfinished); !removed) return archive_failure(removed.error());
  }
  // A folder of its own: another node may still be at an earlier attempt.
  attempt.unfinished = archive::attempt_folder(id, owner, model::Stamp{wall_clock_micros()});
  auto begun = copier.begin(attempt.unfinished);
  if (!begun.ok()) return ArchiveFailure(begun.error());
  return &attempt.copy.emplace(std::move(*begun));
}

ArchiveResult<void> copy_table(TableCopier& copier, const api::BackupRecord& backup, TableCopy& copy) {
  if (auto read = copier.read_items(copy); !read.ok()) return read;
  if (!copy.ends) copy.base.time = backup_moment(backup, copy.base.time);
  return copier.read_changes(copy);
}

// False if another node has finished the backup. The partitions may then have ceased to keep their changes, so this attempt may
// lack items, and its objects are removed.
ArchiveResult<bool> is_still_wanted(ArchiveClient& client, const std::string& id, BackupAttempt& attempt) {
  const auto answer = client.claim({api::ArchiveStep::kBackupChecked, id});
  if (!answer.ok()) return ArchiveFailure(answer.error());
  if (answer->verdict != api::ClaimVerdict::kStale) return true;
  attempt.copy.reset();
  if (attempt.unfinished.empty()) return false;
  if (auto removed = archive::remove_all(client.store(), attempt.unfinished); !removed) return archive_failure(removed.error());
  return false;
}

// A copy of the data folder makes the backups again that were under way when it was copied. An entry that the original has
// written since then stays: it says whose the files are. Returns as is_still_wanted().
ArchiveResult<bool> put_backup_entry(ArchiveClient& client, const std::string& id, const archive::BackupEntry& entry,
                                     BackupAttempt& attempt) {
  const std::string name = archive::backup_folder(id) + std::string(archive::kEntryName);
  const auto found = archive::find_manifest<archive::BackupEntry>(client.store(), name);
  if (!found && found.error().code != storage::ErrorCode::kCorruption) return archive_failure(found.error());
  if (auto wanted = is_still_wanted(client, id, attempt); !wanted.ok() || !*wanted) return wanted;
  attempt.unfinished.clear();  // even where no answer comes, the entry and group 0 may name it from now on
  const uint64_t owner = found ? found->value_or(archive::BackupEntry{}).owner : 0;
  if (owner != 0 && owner != entry.owner) return true;
  if (auto put = archive::put_manifest(client.store(), name, entry); !put) return archive_failure(put.error());
  return true;
}

// Whatever has deleted objects of the attempt, it must not become the backup.
ArchiveResult<void> check_objects_exist(TableCopier& copier, TableCopy& copy, BackupAttempt& attempt) {
  const auto whole = copy.base.objects.empty() ? ArchiveResult<bool>(true) : copier.resume(copy);
  if (!whole.ok()) return ArchiveFailure(whole.error());
  if (*whole) return {};
  attempt.copy.reset();
  return ArchiveFailure(ArchiveError{"Objects that were stored for it are gone, so it begins again"});
}

// The backup may have been cancelled, and its objects deleted, while the entry was on its way. That would be left without them.
ArchiveResult<void> remove_late_entry(ArchiveClient& client, const std::string& id, const std::string& folder) {
  const std::string name = archive::backup_folder(id) + std::string(archive::kEntryName);
  const auto entry = archive::find_manifest<archive::BackupEntry>(client.store(), name);
  if (!entry) return archive_failure(entry.error());
  if (entry->value_or(archive::BackupEntry{}).base.name.starts_with(folder)) {
    if (auto removed = client.store().remove(name); !removed) return archive_failure(removed.error());
  }
  const auto removed = archive::remove_all(client.store(), folder);
  return removed ? ArchiveResult<void>() : archive_failure(removed.error());
}

}  // namespace

ArchiveResult<void> make_backup(ArchiveClient& client, const api::BackupRecord& backup, const model::Table& table, uint64_t owner,
                                BackupAttempt& attempt) {
  archive::ObjectStore& store = client.store();
  TableCopier copier(client, table);
  const auto copy = open_copy(client, copier, backup.id, owner, attempt);
  if (!copy.ok()) return ArchiveFailure(copy.error());
  const std::string folder = (*copy)->folder;
  auto copied = copy_table(copier, backup, **copy);
  // It was cancelled. Who deletes its files may have been there before the last of these.
  if (is_backup_deleted(client, backup.id)) {
    const auto removed = archive::remove_all(store, folder);
    return removed ? ArchiveResult<void>() : archive_failure(removed.error());
  }
  if (!copied.ok()) {
    if (copied.error().lasting) attempt.copy.reset();  // the changes that it needs are gone
    return copied;
  }
  auto wanted = is_still_wanted(client, backup.id, attempt);
  if (!wanted.ok() || !*wanted) return wanted.ok() ? ArchiveResult<void>() : ArchiveFailure(wanted.error());
  if (auto whole = check_objects_exist(copier, **copy, attempt); !whole.ok()) return whole;
  archive::Base* base = &(*copy)->base;
  base->table = backup.table;
  const auto manifest = archive::put_manifest(store, folder + std::string(archive::kBaseName), *base);
  if (!manifest) return archive_failure(manifest.error());
  const archive::BackupEntry entry{backup.name, backup.created, backup.expires, backup.counts, owner, *manifest};
  wanted = put_backup_entry(client, backup.id, entry, attempt);
  if (is_backup_deleted(client, backup.id)) return remove_late_entry(client, backup.id, folder);
  if (!wanted.ok() || !*wanted) return wanted.ok() ? ArchiveResult<void>() : ArchiveFailure(wanted.error());
  if (auto told = client.report({api::ArchiveStep::kBackupDone, backup.id, manifest->name, base->time}); !told.ok())
    return ArchiveFailure(told.error());
  uint64_t bytes = 0;
  for (const auto* objects : {&base->objects, &base->changes}) {
    for (const archive::ObjectInfo& object : *objects) bytes += object.bytes;
  }
  client.services().metrics->archive_written_bytes_total.Increment(static_cast<double>(bytes));
  spdlog::info("archive: table {} was backed up backup={} items={} bytes={}", model::client_name(table), backup.id, base->items,
               bytes);
  return {};
}

}  // namespace stator::actors
