// Reading and rebuilding a MANIFEST (manifest.h). LevelDB's own RepairDB cannot read sealed tables.
#include "storage/files/manifest.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "leveldb/iterator.h"
#include "leveldb/options.h"
#include "leveldb/table.h"
#include "model/text.h"
#include "storage/files/durable_file.h"
#include "storage/files/status.h"
#include "storage/files/table_seal.h"

namespace stator::storage {
namespace {

constexpr uint64_t kSequenceAboveAll = uint64_t{1} << 55U;  // LevelDB's sequence numbers have 56 bits

Error unreadable_manifest_file(const leveldb::Status& status, const std::string& path) {
  Error error = to_error(status, "A file of the database is missing or unreadable", path);
  if (status.IsNotFound() || is_damage(status)) error.code = ErrorCode::kCorruption;
  return error;
}

// Nothing if its end cannot be read, or one of the blocks with its first and last key.
std::optional<ManifestTable> describe_table(FileSystem& files, const std::string& path) {
  ManifestTable found;
  leveldb::RandomAccessFile* raw = nullptr;
  if (!files.GetFileSize(path, &found.bytes).ok() || !files.NewRandomAccessFile(path, &raw).ok()) return std::nullopt;
  const std::unique_ptr<leveldb::RandomAccessFile> file(raw);
  leveldb::Options options;
  options.paranoid_checks = true;
  leveldb::Table* opened = nullptr;
  if (!leveldb::Table::Open(options, raw, found.bytes, &opened).ok()) {  // then it has a seal behind its footer
    found.bytes -= std::min<uint64_t>(found.bytes, kSealBytes);
    if (!leveldb::Table::Open(options, raw, found.bytes, &opened).ok()) return std::nullopt;
  }
  const std::unique_ptr<leveldb::Table> table(opened);
  leveldb::ReadOptions checked;
  checked.verify_checksums = true;
  const std::unique_ptr<leveldb::Iterator> rows(table->NewIterator(checked));
  if (rows->SeekToFirst(); rows->Valid()) found.smallest = rows->key().ToString();
  if (rows->SeekToLast(); rows->Valid()) found.largest = rows->key().ToString();
  return rows->Valid() && rows->status().ok() ? std::optional(found) : std::nullopt;
}

struct DatabaseFiles {
  std::set<uint64_t> tables;
  std::set<uint64_t> logs;
  std::string manifest;  // the newest
  uint64_t highest = 0;
};

// Removes the logs that cannot be read at all. What they held is missed when the stripes are compared.
DatabaseFiles sort_database_files(FileSystem& files, const std::string& database, const std::vector<std::string>& names,
                                  const std::function<void(const Error&)>& report) {
  DatabaseFiles found;
  for (const std::string& name : names) {
    const uint64_t number = number_in_name(name);
    const std::string path = std::string(database).append("/").append(name);
    found.highest = std::max(found.highest, number);
    if (is_table(name)) found.tables.insert(number);
    if (is_manifest(name) && number >= number_in_name(found.manifest)) found.manifest = name;
    if (!is_log(name)) continue;
    std::string contents;
    if (const leveldb::Status read = leveldb::ReadFileToString(&files, path, &contents); is_damage(read)) {
      report(unreadable_manifest_file(read, path));
      (void)files.RemoveFile(path);
    } else {
      found.logs.insert(number);
    }
  }
  return found;
}

}  // namespace

uint64_t number_in_name(std::string_view name) {
  name.remove_prefix(std::min(name.find_first_of("0123456789"), name.size()));
  return model::leading_number<uint64_t>(name).value_or(0);
}

std::string numbered_file(uint64_t number, const char* suffix) {
  std::array<char, 24> digits{};
  (void)std::snprintf(digits.data(), digits.size(), "%06llu", static_cast<unsigned long long>(number));
  return std::string(digits.data()) + suffix;
}

std::string user_key_of(std::string_view key) {
  constexpr size_t kSuffixBytes = 8;
  return std::string(key.substr(0, key.size() - std::min(key.size(), kSuffixBytes)));
}

leveldb::Status scan_manifest(leveldb::Env& files, const std::string& path, uint64_t corrected_bits_max, ManifestState& state,
                              RecordFileScan& scan) {
  const auto accept = [&state](std::string_view edit) { return take_manifest_edit(edit, state) ? "" : "not a version edit"; };
  const auto is_edit = [](std::string_view record) {
    ManifestState ignored;
    return !record.empty() && take_manifest_edit(record, ignored);
  };
  return scan_record_file(files, path, {.accept = accept, .corrected_bits_max = corrected_bits_max, .plausible = is_edit}, scan);
}

std::string folded_manifest(const ManifestState& state) {
  std::string contents;
  frame_wal_record(0, encode_manifest_edit(state), contents);
  return contents;
}

Result<ManifestState> read_manifest(leveldb::Env& files, const std::string& database) {
  std::string path = database + "/CURRENT";
  std::string contents;
  leveldb::Status status = leveldb::ReadFileToString(&files, path, &contents);
  if (status.ok() && !(is_manifest(contents) && contents.ends_with('\n'))) status = leveldb::Status::Corruption("no name");
  ManifestState state;
  RecordFileScan scan;
  if (status.ok()) {
    path = database + "/" + contents.substr(0, contents.size() - 1);
    status = scan_manifest(files, path, UINT64_MAX, state, scan);
  }
  if (!status.ok()) return Failure(unreadable_manifest_file(status, path));
  if (scan.records > 0) return state;
  return Failure(unreadable_manifest_file(leveldb::Status::Corruption("no edit"), path));
}

Result<void> rebuild_manifest(FileSystem& files, const std::string& database, const std::function<void(const Error&)>& report,
                              const std::function<void(const std::string& file)>& unknown_loss) {
  std::vector<std::string> names;
  if (const leveldb::Status listed = files.GetChildren(database, &names); !listed.ok())
    return Failure(to_error(listed, "Cannot list the files of a database", database));
  DatabaseFiles found = sort_database_files(files, database, names, report);
  if (found.highest == 0) return {};
  if (const auto current = read_manifest(files, database); !current) report(current.error());
  const std::string folder = database + "/";
  ManifestState state;
  RecordFileScan scan;
  const bool readable = scan_manifest(files, folder + found.manifest, UINT64_MAX, state, scan).ok() && scan.bytes > 0;
  const bool whole = readable && scan.clean();
  // One that was truncated between two edits names a log that is gone, and other tables than there are.
  const auto is_there = [&](const auto& table) { return found.tables.contains(table.first); };
  const bool same_tables = state.tables.size() == found.tables.size() && std::ranges::all_of(state.tables, is_there);
  if (whole && (found.logs.contains(state.log_number) || same_tables)) {
    for (const auto& table : state.tables) {
      if (is_there(table)) continue;
      if (auto made = write_durably(files, folder + numbered_file(table.first, ".ldb"), {}); !made) return made;
    }
    return write_durably(files, folder + "CURRENT", found.manifest + "\n");
  }
  if (readable) report({ErrorCode::kCorruption, "The MANIFEST does not describe the database's files", folder + found.manifest});
  state = {found.logs.empty() ? 0 : *found.logs.begin(), kSequenceAboveAll, {}, found.highest + 2};
  for (const uint64_t number : found.tables) {
    const std::string path = folder + numbered_file(number, ".ldb");
    if (auto table = describe_table(files, path)) {
      state.tables.emplace(number, std::move(*table));
    } else {
      unknown_loss(path);
    }
  }
  const std::string name = "MANIFEST-" + numbered_file(found.highest + 1, "");
  if (auto written = write_durably(files, folder + name, folded_manifest(state)); !written) return written;
  return write_durably(files, folder + "CURRENT", name + "\n");
}

}  // namespace stator::storage
