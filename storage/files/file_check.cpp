// Files of a database, read without it (file_check.h).
#include "storage/files/file_check.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "leveldb/options.h"
#include "leveldb/table.h"
#include "storage/files/record_file.h"
#include "storage/files/status.h"
#include "storage/files/table_seal.h"
#include "storage/files/wal_format.h"

namespace stator::storage {

namespace {

constexpr size_t kPiece = 256 * 1024;

// What a file that could not be read says: a file that is gone, or a process without room for one more, is no damage.
std::optional<Error> unreadable(const leveldb::Status& status, const std::string& path) {
  if (!is_damage(status)) return std::nullopt;
  return to_error(status, "A file of the database is damaged", path);
}

Error damaged(const std::string& what, const std::string& path) {
  return Error{ErrorCode::kCorruption, "A file of the database is damaged: " + what, path};
}

// Hands the file to `take` in pieces. False: `pace` ended it.
leveldb::Status read(leveldb::Env& files, const std::string& path, const Pace& pace,
                     const std::function<void(std::string_view)>& take, bool& whole) {
  leveldb::SequentialFile* raw = nullptr;
  leveldb::Status status = files.NewSequentialFile(path, &raw);
  const std::unique_ptr<leveldb::SequentialFile> file(raw);
  uint64_t size = kPiece;  // an idle server's files are small, and its memory should stay so
  (void)files.GetFileSize(path, &size);
  std::string scratch(std::clamp<uint64_t>(size, kWalBlock, kPiece), '\0');
  while (status.ok()) {
    if (!pace(scratch.size())) return status;
    leveldb::Slice piece;
    status = file->Read(scratch.size(), &piece, scratch.data());
    if (!status.ok()) break;
    if (piece.empty()) {
      whole = true;
      break;
    }
    take({piece.data(), piece.size()});
  }
  return status;
}

std::optional<Error> check_unsealed_table(leveldb::Env& files, const std::string& path, uint64_t size,
                                          const Pace& pace) {
  leveldb::RandomAccessFile* raw = nullptr;
  leveldb::Status status = files.NewRandomAccessFile(path, &raw);
  if (!status.ok()) return files.FileExists(path) ? unreadable(status, path) : std::nullopt;
  const std::unique_ptr<leveldb::RandomAccessFile> file(raw);
  leveldb::Options options;
  options.paranoid_checks = true;
  leveldb::Table* opened = nullptr;
  status = leveldb::Table::Open(options, file.get(), size, &opened);
  if (!status.ok()) return unreadable(status, path);
  const std::unique_ptr<leveldb::Table> table(opened);
  leveldb::ReadOptions all;
  all.verify_checksums = true;
  all.fill_cache = false;
  const std::unique_ptr<leveldb::Iterator> rows(table->NewIterator(all));
  size_t bytes = 0;
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    bytes += rows->key().size() + rows->value().size();
    if (bytes < kPiece) continue;
    if (!pace(bytes)) return std::nullopt;
    bytes = 0;
  }
  return rows->status().ok() ? std::nullopt : unreadable(rows->status(), path);
}

}  // namespace

std::optional<Error> check_table(leveldb::Env& files, const std::string& path, const Pace& pace) {
  TableSeal seal;
  std::string end;  // the last bytes: they may be the seal
  uint64_t size = 0;
  const auto take = [&](std::string_view piece) {
    size += piece.size();
    end.append(piece);
    if (end.size() <= kSealBytes) return;
    seal.add(std::string_view(end).substr(0, end.size() - kSealBytes));
    end.erase(0, end.size() - kSealBytes);
  };
  bool whole = false;
  const leveldb::Status status = read(files, path, pace, take, whole);
  if (!status.ok()) return unreadable(status, path);
  if (!whole || end == seal.bytes()) return std::nullopt;
  if (end.ends_with(kTableMagic)) return check_unsealed_table(files, path, size, pace);
  return damaged("its checksum differs", path);
}

std::optional<Error> check_records(leveldb::Env& files, const std::string& path, const Pace& pace) {
  RecordFileScan scan;
  if (const leveldb::Status status = scan_record_file(files, path, {.pace = pace}, scan); !status.ok())
    return unreadable(status, path);
  if (scan.clean()) return std::nullopt;
  return damaged("it is intact up to byte " + std::to_string(scan.good_end) + " (" + scan.problem + ")", path);
}

std::string find_damaged_file(leveldb::Env& files, const std::string& folder) {
  std::vector<std::string> names;
  if (!files.GetChildren(folder, &names).ok()) return {};
  std::sort(names.begin(), names.end());
  const Pace at_once = [](size_t) { return true; };
  for (const std::string& name : names) {
    const std::string path = folder + "/" + name;
    std::optional<Error> damage;
    if (is_table(name)) damage = check_table(files, path, at_once);
    if (has_records(name)) damage = check_records(files, path, at_once);
    if (damage) return path;
  }
  return {};
}

}  // namespace stator::storage
