// A table to a backup.
#include "actors/backup/backup_maker.h"

#include <spdlog/spdlog.h>

#include "actors/backup/table_copier.h"
#include "actors/runtime/clock.h"

namespace stator::actors {
namespace {

bool is_backup_deleted(const ArchiveClient& client, const std::string& id) {
  const auto state = client.services().wish();
  const std::string* document = state->documents.find({model::DocumentKind::kBackup, id});
  const auto backup = document != nullptr ? api::decode_backup(id, *document) : std::nullopt;
  return !backup || backup->status == api::BackupRecord::Status::kDeleted;
}

ArchiveResult<archive::Base> copy_table(ArchiveClient& client, const model::Table& table, const std::string& folder) {
  TableCopier copier(client, table);
  auto base = copier.read_items(folder);
  if (!base.ok()) return base;
  base->time = std::max(base->time, model::Stamp{wall_clock_micros()});
  if (auto changes = copier.read_changes(folder, *base); !changes.ok()) return ArchiveFailure(changes.error());
  return base;
}

// A copy of the data folder makes the backups again that were under way when it was copied. An entry that the original has
// written since then stays: it says whose the files are.
archive::Result<void> put_backup_entry(archive::ObjectStore& store, const std::string& id, const archive::BackupEntry& entry) {
  const std::string name = archive::backup_folder(id) + std::string(archive::kEntryName);
  const auto found = archive::find_manifest<archive::BackupEntry>(store, name);
  if (!found && found.error().code != storage::ErrorCode::kCorruption) return archive::Failure(found.error());
  const uint64_t owner = found ? found->value_or(archive::BackupEntry{}).owner : 0;
  if (owner != 0 && owner != entry.owner) return {};
  const auto put = archive::put_manifest(store, name, entry);
  return put ? archive::Result<void>() : archive::Failure(put.error());
}

}  // namespace

ArchiveResult<void> make_backup(ArchiveClient& client, const api::BackupRecord& backup, const model::Table& table, uint64_t owner,
                                std::string& unfinished) {
  archive::ObjectStore& store = client.store();
  if (!unfinished.empty()) {
    if (auto removed = archive::remove_all(store, unfinished); !removed) return archive_failure(removed.error());
  }
  // Of this attempt: another node may still be at an earlier one.
  const std::string folder = archive::backup_folder(backup.id) + std::to_string(wall_clock_micros()) + "/";
  unfinished = folder;
  auto base = copy_table(client, table, folder);
  // It was cancelled. Who deletes its files may have been there before the last of these.
  if (is_backup_deleted(client, backup.id)) {
    const auto removed = archive::remove_all(store, folder);
    return removed ? ArchiveResult<void>() : archive_failure(removed.error());
  }
  if (!base.ok()) return ArchiveFailure(base.error());
  base->table = backup.table;
  const auto manifest = archive::put_manifest(store, folder + std::string(archive::kBaseName), *base);
  if (!manifest) return archive_failure(manifest.error());
  unfinished.clear();  // even where no answer comes, the entry and group 0 may name it from now on
  const archive::BackupEntry entry{backup.name, backup.created, backup.expires, backup.counts, owner, *manifest};
  if (auto put = put_backup_entry(store, backup.id, entry); !put) return archive_failure(put.error());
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
