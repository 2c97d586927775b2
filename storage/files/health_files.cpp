// The probe of a disk, and the mark of a drained node.
#include "storage/files/health_files.h"

#include <memory>

#include "storage/files/durable_file.h"
#include "storage/files/status.h"

namespace stator::storage {
namespace {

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
