// Catalog: what the archive has of tables, and under which names. manifest.h has the JSON objects, snapshot.h reads the rest.
//
//   archive.json                                          Label: without it, a place that was an archive is unreachable
//   owners/OWNER.json                                     Claim: shows a cluster that another copy of it writes here
//          OWNER/SERIAL.json                              a copy of it (latest_manifest.h)
//          OWNER-shared.json                              Claim: two copies ran as this owner, so neither deletes its objects
//   keys/KEY-MASTERKEY-COPY.json                          SealedKey, in an encrypted archive (archive_store.h)
//   backups/ID/backup.json                                BackupEntry: the backup is whole once this is there
//              TIME-OWNER/base.json                       Base of one attempt. Earlier releases name no owner
//                      items/00000001.jsonl.zst           what was read of the table
//                      changes/00000001.jsonl.zst         what was written meanwhile
//   tables/UUID/SINCE/progress.json                       Progress of one timeline of a table with point-in-time recovery
//                     progress/SERIAL.json              a copy of it
//                     progress/idle.json                  IdleMark: extends it while the table does not change
//                     retired.json                        Claim: the progress with this token waits to be deleted
//                     bases/TIME/base.json, items/...     its items now and then, ...
//                     changes/PARTITION/FIRST-LAST.jsonl.zst   ... and all that was written, by partition and log entries
//                     lists/NUMBER-CHECKSUM.json          ChangeList
//
// The items were read while writes went on. So changes count from the log entry on at which the reading began, and after them the
// table is as it was at one moment. A partition that was split off another one has a higher number: partitions are gone through
// in order, so that the changes of an item come in the order in which they were made.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "archive/manifest.h"

namespace stator::archive {

// Returns what another manifest says of this one.
Result<ObjectInfo> put_manifest(ObjectStore& store, const std::string& name, const Manifest& manifest);
Result<Manifest> get_manifest(const ObjectStore& store, const ObjectInfo& object);

template <class Kind>
Result<Kind> read_manifest(const ObjectStore& store, const ObjectInfo& object) {
  auto manifest = get_manifest(store, object);
  if (!manifest) return Failure(std::move(manifest).error());
  if (auto* one = std::get_if<Kind>(&*manifest)) return std::move(*one);
  return damaged_object(object.name, "it is a manifest of another kind");
}

// Nothing where there is no object of the name.
template <class Kind>
Result<std::optional<Kind>> find_manifest(const ObjectStore& store, const std::string& name) {
  auto manifest = read_manifest<Kind>(store, {name});
  if (manifest) return std::optional<Kind>(std::move(*manifest));
  if (manifest.error().code == storage::ErrorCode::kNotFound) return std::optional<Kind>();
  return Failure(std::move(manifest).error());
}

// Nothing where there is none yet. The bases of one of format 1, which does not name them, are listed. Its time includes
// the IdleMark.
Result<std::optional<Progress>> read_progress(const ObjectStore& store, const std::string& recovery);

// Names. A folder ends with '/'.
inline constexpr std::string_view kLabelName = "archive.json";
inline constexpr std::string_view kEntryName = "backup.json";
inline constexpr std::string_view kBaseName = "base.json";
inline constexpr std::string_view kProgressName = "progress.json";
inline constexpr std::string_view kIdleMarkName = "progress/idle.json";
inline constexpr std::string_view kRetiredName = "retired.json";
inline constexpr std::string_view kOwnersFolder = "owners/";
std::string claim_name(uint64_t owner);
std::string shared_claim_name(uint64_t owner);
std::string backup_folder(const std::string& id);
std::string recovery_folder(const std::string& uuid, model::Stamp since);
std::string recovery_of(const std::string& name);  // the folder of an object in one
std::string base_folder(const std::string& recovery, model::Stamp time);
std::string changes_folder(const std::string& recovery, uint64_t partition);
std::string changes_name(const std::string& recovery, uint64_t partition, uint64_t first, uint64_t last);
struct ChangesName {
  uint64_t partition = 0;
  uint64_t first = 0;
  uint64_t last = 0;
};
std::optional<ChangesName> parse_changes_name(std::string_view name);

// What an archive has, by its names alone.
struct ListedBackup {
  std::string id;
  bool has_entry = false;
  std::vector<std::string> bases;  // names, the latest attempt last
};
// `id`: only that one.
Result<std::vector<ListedBackup>> list_backups(const ObjectStore& store, const std::string& id = {});
Result<std::vector<std::string>> list_recoveries(const ObjectStore& store);  // folders

// A moment for people, in UTC: "2026-12-24T06:12:30.000".
std::string text_of(model::Stamp stamp);

}  // namespace stator::archive
