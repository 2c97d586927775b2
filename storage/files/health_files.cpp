// The probes of a disk, and the mark of a drained node.
#include "storage/files/health_files.h"

#include <array>
#include <chrono>
#include <memory>
#include <random>
#include <vector>

#include "storage/files/durable_file.h"
#include "storage/files/status.h"

namespace stator::storage {
namespace {

constexpr size_t kProbeBytes = 4096;
constexpr int kProbedBlocksMax = 16;
constexpr std::chrono::milliseconds kProbedReadsTime{1};  // reads from the page cache take less in all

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

Result<void> probe_reads(FileSystem& files, const std::string& database, uint64_t seed) {
  std::vector<std::string> names;
  if (const leveldb::Status listed = files.GetChildren(database, &names); !listed.ok())
    return Failure(to_error(listed, "Cannot time a read of the disk", database));
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".ldb"); });
  std::mt19937_64 random(seed);
  std::array<char, kProbeBytes> scratch{};
  const auto end = std::chrono::steady_clock::now() + kProbedReadsTime;
  for (int i = 0; i < kProbedBlocksMax && !names.empty() && (i == 0 || std::chrono::steady_clock::now() < end); ++i) {
    const std::string path = database + "/" + names[random() % names.size()];
    uint64_t size = 0;
    leveldb::RandomAccessFile* raw = nullptr;
    leveldb::Status status = files.GetFileSize(path, &size);
    if (status.ok() && size == 0) continue;
    if (status.ok()) status = files.NewRandomAccessFile(path, &raw);
    const std::unique_ptr<leveldb::RandomAccessFile> file(status.ok() ? raw : nullptr);
    leveldb::Slice block;
    if (status.ok()) status = file->Read(random() % size / kProbeBytes * kProbeBytes, kProbeBytes, &block, scratch.data());
    // A compaction may have removed the file since it was listed.
    if (!status.ok() && !status.IsNotFound()) return Failure(to_error(status, "Cannot time a read of the disk", path));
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
