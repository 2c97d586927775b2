// Files that a crash leaves old or new.
#include "storage/files/durable_file.h"

#include <memory>

#include "storage/files/status.h"

namespace stator::storage {

leveldb::Status write_synced_file(leveldb::Env& files, const std::string& path, std::string_view contents) {
  leveldb::WritableFile* raw = nullptr;
  leveldb::Status status = files.NewWritableFile(path, &raw);
  if (!status.ok()) return status;
  const std::unique_ptr<leveldb::WritableFile> file(raw);
  status = file->Append({contents.data(), contents.size()});
  if (status.ok()) status = file->Sync();
  return status.ok() ? file->Close() : status;
}

Result<void> write_durably(FileSystem& files, const std::string& path, const std::string& contents) {
  const std::string temporary = path + std::string(kTemporarySuffix);
  leveldb::Status status = write_synced_file(files, temporary, contents);
  if (status.ok()) status = files.RenameFile(temporary, path);
  if (status.ok()) status = files.sync_directory(directory_of(path));
  if (!status.ok()) return Failure(to_error(status, "Cannot write a file of the data folder", path));
  return {};
}

}  // namespace stator::storage
