// LevelDB's own files discard their buffer when a write fails, so these files replace them.
#include "storage/files/env_waiting.h"

#include <fcntl.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <thread>
#include <utility>

#include "os/executor.h"
#include "storage/files/overwritten_file.h"

namespace stator::storage {
namespace {

class BufferedDiskFile final : public leveldb::WritableFile {
 public:
  BufferedDiskFile(FileSystem& disk, std::string name, leveldb::WritableFile* file)
      : disk_(disk), name_(std::move(name)), file_(file) {}
  ~BufferedDiskFile() override { (void)BufferedDiskFile::Flush(); }

  leveldb::Status Append(const leveldb::Slice& data) override {
    constexpr size_t kBufferBytes = size_t{64} * 1024;
    if (buffer_.size() + data.size() > kBufferBytes) {
      if (leveldb::Status flushed = Flush(); !flushed.ok()) return flushed;
      if (data.size() >= kBufferBytes) return file_->Append(data);
    }
    buffer_.append(data.data(), data.size());
    return leveldb::Status::OK();
  }

  leveldb::Status Flush() override {
    leveldb::Status written = file_->Append(buffer_);
    buffer_.clear();
    return written;
  }

  leveldb::Status Sync() override {
    // LevelDB expects that the names of the files which a manifest lists are durable before the manifest is.
    const bool is_manifest = std::string_view(name_).substr(name_.rfind('/') + 1).starts_with("MANIFEST");
    leveldb::Status status = is_manifest ? disk_.sync_directory(directory_of(name_)) : leveldb::Status::OK();
    if (status.ok()) status = Flush();
    return status.ok() ? file_->Sync() : status;
  }

  leveldb::Status Close() override {
    const leveldb::Status flushed = Flush();
    const leveldb::Status closed = file_->Close();
    return flushed.ok() ? closed : flushed;
  }

 private:
  FileSystem& disk_;
  const std::string name_;
  const std::unique_ptr<leveldb::WritableFile> file_;
  std::string buffer_;
};

}  // namespace

WaitingDisk::WaitingDisk(std::string prefix, std::function<void()> make_room)
    : WaitingDisk(disk_file_system(), std::move(prefix), std::move(make_room)) {}

WaitingDisk::WaitingDisk(std::unique_ptr<FileSystem> disk, std::string prefix, std::function<void()> make_room)
    : FileSystem(disk.get()), disk_(std::move(disk)), prefix_(std::move(prefix)), make_room_(std::move(make_room)) {}

bool WaitingDisk::waits_for_room(const std::string& name) const {
  if ((errno != ENOSPC && errno != EDQUOT) || !waits_ || !name.starts_with(prefix_)) return false;
  // The pause comes first, so that the node stops taking writes before they could use up the room that is made.
  const os::DiskCall call(os::DiskUse::kRoom);
  std::this_thread::sleep_for(std::chrono::seconds(1));
  make_room_();
  return true;
}

leveldb::Status WaitingDisk::open_file(const std::string& name, int flags, leveldb::WritableFile** file) {
  constexpr mode_t kMode = 0644;
  const os::DiskCall call(os::DiskUse::kWrite);
  *file = nullptr;
  int descriptor = -1;
  do descriptor = ::open(name.c_str(), flags | O_WRONLY | O_CLOEXEC, kMode);
  while (descriptor < 0 && waits_for_room(name));
  if (descriptor < 0 && errno == ENOENT) return leveldb::Status::NotFound(name, std::strerror(errno));
  if (descriptor < 0) return leveldb::Status::IOError(name, std::strerror(errno));
  *file = new_unbuffered_file(name, descriptor, [this, name] { return waits_for_room(name); });
  if ((flags & O_CREAT) != 0) *file = new BufferedDiskFile(*disk_, name, *file);
  return leveldb::Status::OK();
}

leveldb::Status WaitingDisk::NewWritableFile(const std::string& name, leveldb::WritableFile** file) {
  return open_file(name, O_CREAT | O_TRUNC, file);
}

leveldb::Status WaitingDisk::NewAppendableFile(const std::string& name, leveldb::WritableFile** file) {
  return open_file(name, O_CREAT | O_APPEND, file);
}

leveldb::Status WaitingDisk::overwrite_file(const std::string& name, leveldb::WritableFile** file) {
  return open_file(name, 0, file);
}

leveldb::Status WaitingDisk::RenameFile(const std::string& from, const std::string& to) {
  leveldb::Status status;
  do status = disk_->RenameFile(from, to);
  while (!status.ok() && waits_for_room(to));
  return status;
}

leveldb::Status WaitingDisk::write_zeros(const std::string& name, uint64_t offset, size_t bytes) {
  leveldb::Status status;
  do status = disk_->write_zeros(name, offset, bytes);
  while (!status.ok() && waits_for_room(name));
  return status;
}

}  // namespace stator::storage
