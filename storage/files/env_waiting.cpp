// LevelDB's own files discard their buffer when a write fails, so these files replace them.
#include "storage/files/env_waiting.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <thread>
#include <utility>

#include "os/executor.h"
#include "storage/files/overwritten_file.h"
#include "storage/files/wal_format.h"

namespace stator::storage {
namespace {

constexpr std::string_view kStoresFolder = "stores/";
constexpr std::chrono::seconds kDrawingTime{5};  // after the last draw

// A start rewrites only the open segment of the Raft log, so each segment takes the place of the one before.
std::string counted_name_of_log(const std::string& name) {
  return is_segment(std::string_view(name).substr(name.rfind('/') + 1)) ? directory_of(name) : name;
}

// Then the reserve cannot help, and its refills would keep a failed write trying for ever. Subvolumes have their own device
// numbers but share their space, so the other disk has to have room too.
bool is_apart_from_reserve(const std::string& name, const std::string& data_folder, const StartReserve& reserve) {
  constexpr uint64_t kRoomBytes = uint64_t{16} << 20U;
  struct stat own{};
  struct stat folder{};
  return ::stat(directory_of(name).c_str(), &own) == 0 && ::stat(data_folder.c_str(), &folder) == 0 &&
         own.st_dev != folder.st_dev && reserve.disk_free_bytes() >= kRoomBytes;
}

}  // namespace

class WaitingDisk::BufferedFile final : public leveldb::WritableFile {
 public:
  // `reserve` is null unless the file is a log.
  BufferedFile(WaitingDisk& disk, std::string name, leveldb::WritableFile* file, StartReserve* reserve)
      : disk_(disk), name_(std::move(name)), file_(file), reserve_(reserve) {}
  ~BufferedFile() override { (void)BufferedFile::Flush(); }

  leveldb::Status Append(const leveldb::Slice& data) override {
    constexpr uint64_t kCountedAheadBytes = uint64_t{128} * 1024;
    bytes_ += data.size();
    if (reserve_ != nullptr && bytes_ > counted_bytes_) {
      counted_bytes_ = bytes_ + kCountedAheadBytes;
      reserve_->count_log(counted_name_of_log(name_), counted_bytes_);
    }
    if (buffer_.size() + data.size() > kBufferBytes) {
      if (leveldb::Status flushed = Flush(); !flushed.ok()) return flushed;
      if (data.size() >= kBufferBytes) return write(data);
    }
    buffer_.append(data.data(), data.size());
    return leveldb::Status::OK();
  }

  leveldb::Status Flush() override {
    leveldb::Status written = write(buffer_);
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
  // A write takes milliseconds to fail, and meanwhile another program could take what is left of the last piece. So on a full
  // disk, each piece is drawn just before it is written.
  leveldb::Status write(leveldb::Slice data) {
    while (!data.empty()) {
      const size_t bytes = Clock::now() < disk_.draws_freely_until_.load() ? std::min(data.size(), kBufferBytes) : data.size();
      disk_.prepare_write(name_, bytes);
      if (leveldb::Status written = file_->Append({data.data(), bytes}); !written.ok()) return written;
      data.remove_prefix(bytes);
    }
    return leveldb::Status::OK();
  }

  static constexpr size_t kBufferBytes = size_t{64} * 1024;

  WaitingDisk& disk_;
  const std::string name_;
  const std::unique_ptr<leveldb::WritableFile> file_;
  StartReserve* const reserve_;
  std::string buffer_;
  uint64_t bytes_ = 0;
  uint64_t counted_bytes_ = 0;
};

WaitingDisk::WaitingDisk(const std::string& data_folder, std::function<void()> on_pause)
    : WaitingDisk(disk_file_system(), data_folder, std::move(on_pause)) {}

WaitingDisk::WaitingDisk(std::unique_ptr<FileSystem> disk, const std::string& data_folder, std::function<void()> on_pause)
    : FileSystem(disk.get()),
      disk_(std::move(disk)),
      prefix_(data_folder.substr(0, data_folder.find_last_not_of('/') + 1) + "/"),
      on_pause_(std::move(on_pause)),
      reserve_(data_folder) {}

std::string_view WaitingDisk::within_folder(const std::string& name) const {
  if (!name.starts_with(prefix_)) return {};
  return std::string_view(name).substr(std::min(name.find_first_not_of('/', prefix_.size()), name.size()));
}

void WaitingDisk::pause(std::chrono::milliseconds time) const {
  const os::DiskCall call(os::DiskUse::kRoom);
  std::this_thread::sleep_for(time);
  on_pause_();
}

// The other folders belong to jobs.
bool WaitingDisk::may_draw(const std::string& name) const {
  const std::string_view file = within_folder(name);
  return file.starts_with(kStoresFolder) || (!file.empty() && !file.contains('/'));
}

void WaitingDisk::prepare_write(const std::string& name, uint64_t bytes) {
  if (Clock::now() < draws_freely_until_.load() && may_draw(name) && reserve_.make_room(bytes))
    draws_freely_until_ = Clock::now() + kDrawingTime;
}

bool WaitingDisk::finds_room(const std::string& name) {
  using namespace std::chrono_literals;
  const int error = errno;
  if ((error != ENOSPC && error != EDQUOT) || !may_draw(name)) return false;
  // The node has to notice the full disk and stop taking writes, or those would use up the reserve.
  if (waits_ && Clock::now() >= draws_freely_until_.load()) pause(500ms);
  draws_freely_until_ = Clock::now() + kDrawingTime;
  if (!is_apart_from_reserve(name, prefix_, reserve_) && reserve_.draw()) return true;
  errno = error;
  if (!waits_ || !within_folder(name).starts_with(kStoresFolder)) return false;
  pause(1s);
  return true;
}

leveldb::Status WaitingDisk::with_room(const std::string& name, const std::function<leveldb::Status()>& call) {
  leveldb::Status status = call();
  while (!status.ok() && finds_room(name)) status = call();
  return status;
}

leveldb::Status WaitingDisk::open_file(const std::string& name, int flags, leveldb::WritableFile** file) {
  constexpr mode_t kMode = 0644;
  const os::DiskCall call(os::DiskUse::kWrite);
  *file = nullptr;
  int descriptor = -1;
  do descriptor = ::open(name.c_str(), flags | O_WRONLY | O_CLOEXEC, kMode);
  while (descriptor < 0 && finds_room(name));
  if (descriptor < 0 && errno == ENOENT) return leveldb::Status::NotFound(name, std::strerror(errno));
  if (descriptor < 0) return leveldb::Status::IOError(name, std::strerror(errno));
  *file = new_unbuffered_file(name, descriptor, [this, name] { return finds_room(name); });
  const bool is_counted = is_log(name) && within_folder(name).starts_with(kStoresFolder);
  if ((flags & O_CREAT) != 0) {
    *file = new BufferedFile(*this, name, *file, is_counted ? &reserve_ : nullptr);
  } else if (uint64_t bytes = 0; is_counted && disk_->GetFileSize(name, &bytes).ok()) {
    reserve_.count_log(counted_name_of_log(name), bytes);  // it will be filled without a further block
  }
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
  leveldb::Status status = with_room(to, [&] { return disk_->RenameFile(from, to); });
  if (status.ok()) reserve_.refill();
  return status;
}

leveldb::Status WaitingDisk::RemoveFile(const std::string& name) {
  leveldb::Status status = disk_->RemoveFile(name);
  if (status.ok()) is_log(name) ? reserve_.count_log(name, 0) : reserve_.refill();
  return status;
}

leveldb::Status WaitingDisk::CreateDir(const std::string& name) {
  return with_room(name, [&] { return disk_->CreateDir(name); });
}

leveldb::Status WaitingDisk::write_zeros(const std::string& name, uint64_t offset, size_t bytes) {
  prepare_write(name, bytes);
  return with_room(name, [&] { return disk_->write_zeros(name, offset, bytes); });
}

}  // namespace stator::storage
