// The probes of a disk, and the mark of a drained node.
#include "storage/files/health_files.h"

#include <array>
#include <chrono>
#include <memory>
#include <random>

#include "storage/files/durable_file.h"
#include "storage/files/status.h"

namespace stator::storage {
namespace {

constexpr size_t kProbeBytes = 4096;
constexpr uint64_t kProbedBlocksMax = 16;
constexpr std::chrono::milliseconds kProbedReadsTime{1};  // reads from the page cache take less in all

leveldb::Status read_any_block(FileSystem& files, const std::string& path, uint64_t random) {
  uint64_t size = 0;
  if (leveldb::Status found = files.GetFileSize(path, &size); !found.ok() || size == 0) return found;
  leveldb::RandomAccessFile* raw = nullptr;
  if (leveldb::Status opened = files.NewRandomAccessFile(path, &raw); !opened.ok()) return opened;
  const std::unique_ptr<leveldb::RandomAccessFile> file(raw);
  std::array<char, kProbeBytes> scratch{};
  leveldb::Slice block;
  return file->Read(random % size / kProbeBytes * kProbeBytes, kProbeBytes, &block, scratch.data());
}

std::string drain_mark_path(const std::string& folder) { return folder + "/stores/DRAINED"; }

}  // namespace

Result<void> probe_disk(FileSystem& files, const std::string& folder) {
  const std::string path = folder + "/stores/PROBE";
  // The Raft log overwrites its files too. The sync of a new file would also wait for the file system's journal.
  leveldb::WritableFile* raw = nullptr;
  leveldb::Status status = files.overwrite_file(path, &raw);
  if (!status.ok()) status = files.NewWritableFile(path, &raw);
  const std::unique_ptr<leveldb::WritableFile> file(status.ok() ? raw : nullptr);
  if (status.ok()) status = file->Append("Stator syncs this file to time the disk.\n");
  if (status.ok()) status = file->Sync();
  if (status.ok()) status = file->Close();
  if (!status.ok()) return Failure(to_error(status, "Cannot time a sync of the disk", path));
  return {};
}

Result<void> probe_new_file(FileSystem& files, const std::string& folder) {
  const std::string path = folder + "/stores/PROBE-NEW";
  leveldb::Status status = leveldb::WriteStringToFile(&files, std::string(kProbeBytes, '\n'), path);
  if (status.ok()) status = files.RemoveFile(path);
  if (!status.ok()) return Failure(to_error(status, "Cannot time the creation of a file", path));
  return {};
}

// The databases take turns, since some may have no tables, or only cached ones.
Result<void> probe_reads(FileSystem& files, const std::vector<std::string>& databases, uint64_t seed) {
  std::mt19937_64 random(seed);
  std::chrono::steady_clock::duration taken{};
  for (uint64_t i = 0; i < kProbedBlocksMax && taken < kProbedReadsTime; ++i) {
    const auto begin = std::chrono::steady_clock::now();
    const std::string& database = databases[(seed + i) % databases.size()];
    std::vector<std::string> names;
    leveldb::Status status = files.GetChildren(database, &names);
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(".ldb"); });
    if (status.ok() && names.empty()) continue;
    if (status.ok()) status = read_any_block(files, database + "/" + names[random() % names.size()], random());
    // A compaction may have removed the file since it was listed.
    if (!status.ok() && !is_missing_file(status)) return Failure(to_error(status, "Cannot time a read of the disk", database));
    taken += std::chrono::steady_clock::now() - begin;
  }
  return {};
}

Result<void> set_drain_mark(FileSystem& files, const std::string& folder, bool drained) {
  const std::string path = drain_mark_path(folder);
  if (drained) return write_durably(files, path, "");
  leveldb::Status status = files.FileExists(path) ? files.RemoveFile(path) : leveldb::Status::OK();
  if (status.ok()) status = files.sync_directory(directory_of(path));
  if (!status.ok()) return Failure(to_error(status, "Cannot remove a file of the data folder", path));
  return {};
}

bool has_drain_mark(FileSystem& files, const std::string& folder) { return files.FileExists(drain_mark_path(folder)); }

}  // namespace stator::storage
