// DatabaseEnv and the disk's FileSystem (env.h says why they exist). Called by LevelDB on the threads of its
// users and on the background thread that lives here.
#include "storage/files/env.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <utility>

#include "model/assert.h"
#include "os/executor.h"
#include "storage/files/folder_access.h"
#include "storage/files/manifest_writer.h"
#include "storage/files/overwritten_file.h"
#include "storage/files/read_file.h"
#include "storage/files/read_scope.h"
#include "storage/files/status.h"
#include "storage/files/table_salvage.h"
#include "storage/files/table_seal.h"
#include "storage/files/thread_name.h"
#include "storage/files/wal_format.h"

namespace stator::storage {

namespace {

constexpr mode_t kPrivateFolderMode = 0700;
constexpr mode_t kSharedFolderMode = 0755;

class DiskFileSystem : public FileSystem {
 public:
  explicit DiskFileSystem(mode_t folder_mode) : FileSystem(leveldb::Env::Default()), folder_mode_(folder_mode) {}

  leveldb::Status CreateDir(const std::string& name) override {
    const os::DiskCall call(os::DiskUse::kWrite);
    if (::mkdir(name.c_str(), folder_mode_) == 0) return leveldb::Status::OK();
    return status_of(errno, name);
  }

  // LevelDB's own takes an error of readdir() for the end of the folder, and so returns a part of the names as if it were all.
  leveldb::Status GetChildren(const std::string& name, std::vector<std::string>* children) override {
    const os::DiskCall call(os::DiskUse::kRead);
    children->clear();
    const std::unique_ptr<DIR, int (*)(DIR*)> folder(::opendir(name.c_str()), ::closedir);
    if (!folder) return status_of(errno, name);
    while (true) {
      errno = 0;
      const dirent* entry = ::readdir(folder.get());
      if (entry == nullptr) return errno == 0 ? leveldb::Status::OK() : status_of(errno, name);
      children->emplace_back(entry->d_name);
    }
  }

  leveldb::Status NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) override {
    return open_for_reads(name, file);
  }

  leveldb::Status RemoveFile(const std::string& name) override {
    const os::DiskCall call(os::DiskUse::kWrite);
    return target()->RemoveFile(name);
  }

  leveldb::Status RenameFile(const std::string& from, const std::string& to) override {
    const os::DiskCall call(os::DiskUse::kWrite);
    return target()->RenameFile(from, to);
  }

  bool can_overwrite() const override { return true; }
  leveldb::Status overwrite_file(const std::string& name, leveldb::WritableFile** file) override {
    return open_for_overwriting(name, file);
  }

  leveldb::Status sync_directory(const std::string& directory) override {
    const os::DiskCall call(os::DiskUse::kWrite);
    const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return failure("open", directory);
    leveldb::Status status;
    if (::fsync(fd) != 0) status = failure("sync", directory);
    ::close(fd);
    return status;
  }

  leveldb::Status write_zeros(const std::string& name, uint64_t offset, size_t bytes) override {
    const os::DiskCall call(os::DiskUse::kWrite);
    const int fd = ::open(name.c_str(), O_WRONLY | O_CLOEXEC);
    if (fd < 0) return failure("open", name);
    static const std::string zeros(64 * 1024, '\0');
    leveldb::Status status;
    while (bytes > 0) {
      const ssize_t done = ::pwrite(fd, zeros.data(), std::min(bytes, zeros.size()), static_cast<off_t>(offset));
      if (done < 0 && errno == EINTR) continue;
      if (done < 0) {
        status = failure("write", name);
        break;
      }
      offset += static_cast<uint64_t>(done);
      bytes -= static_cast<size_t>(done);
    }
    ::close(fd);
    return status;
  }

  void write_back(const std::string& name, uint64_t offset, uint64_t bytes, bool wait) override {
    const os::DiskCall call(os::DiskUse::kWrite);
    const int fd = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return;
    // The writer's own descriptor is told of what fails here, by its next sync.
    (void)::sync_file_range(fd, static_cast<off_t>(offset), static_cast<off_t>(bytes), SYNC_FILE_RANGE_WRITE);
    if (wait && offset > 0) (void)::sync_file_range(fd, 0, static_cast<off_t>(offset), SYNC_FILE_RANGE_WAIT_BEFORE);
    ::close(fd);
  }

  leveldb::Status truncate(const std::string& name, uint64_t size) override {
    const os::DiskCall call(os::DiskUse::kWrite);
    return ::truncate(name.c_str(), static_cast<off_t>(size)) == 0 ? leveldb::Status::OK()
                                                                   : failure("truncate", name);
  }

  uint64_t free_bytes(const std::string& directory) const override {
    const os::DiskCall call(os::DiskUse::kWrite);
    struct statvfs volume;
    if (::statvfs(directory.c_str(), &volume) != 0) return UINT64_MAX;
    return static_cast<uint64_t>(volume.f_bavail) * volume.f_frsize;
  }

 private:
  // As LevelDB's own Env reports it.
  static leveldb::Status status_of(int error, const std::string& name) {
    return error == ENOENT ? leveldb::Status::NotFound(name, std::strerror(error))
                           : leveldb::Status::IOError(name, std::strerror(error));
  }
  static leveldb::Status failure(const char* verb, const std::string& name) {
    return leveldb::Status::IOError(std::string(verb) + " " + name, std::strerror(errno));
  }

  const mode_t folder_mode_;
};

constexpr uint64_t kWriteBackBytes = 256 * 1024;  // of a file, at a time
constexpr uint64_t kTableGrowthBytes = 64 * 1024;  // between two calls of DatabaseHooks::table_grew()
// Who syncs as much at a time waits for its bytes, not for the journal: zeros would only double them.
constexpr uint64_t kLargeSync = 64 * 1024;

constexpr std::string_view kGitIgnoreText = "# Created by Stator: this folder holds data and keys.\n*\n";

thread_local bool is_background_thread = false;

// The table that this thread is opening, and the memory of the blocks that it has read from it.
struct OpeningTable {
  const leveldb::RandomAccessFile* file = nullptr;
  uint64_t bytes = 0;
};
constinit thread_local OpeningTable t_opening_table;

// A block that Snappy has compressed begins with its original size.
uint64_t uncompressed_bytes_of(std::string_view block) {
  uint64_t bytes = block.size();
  const bool is_compressed = block.size() > kBlockTrailerBytes && block[block.size() - kBlockTrailerBytes] == 1;
  return is_compressed && take_varint(block, bytes) ? bytes : block.size();
}

}  // namespace

bool in_background_thread() { return is_background_thread; }

uint64_t take_bytes_of_opened_table() { return std::exchange(t_opening_table, {}).bytes; }

std::unique_ptr<FileSystem> disk_file_system() { return std::make_unique<DiskFileSystem>(kPrivateFolderMode); }
std::unique_ptr<FileSystem> shared_disk_file_system() { return std::make_unique<DiskFileSystem>(kSharedFolderMode); }

bool is_unused_folder(const std::string& path) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error)) {
    if (entry->path().filename() != kGitIgnoreName) return false;
  }
  return !error;
}

void hide_from_git(const std::string& path) {
  const std::string file = path + "/" + kGitIgnoreName;
  if (struct stat status{}; ::lstat(file.c_str(), &status) != 0) std::ofstream(file) << kGitIgnoreText;
}

void reveal_to_git(const std::string& path) {
  const std::string file = path + "/" + kGitIgnoreName;
  std::string text;
  std::getline(std::ifstream(file), text, '\0');
  if (text == kGitIgnoreText) ::unlink(file.c_str());
}

void make_private_if_empty(const std::string& path) {
  if (is_unused_folder(path)) ::chmod(path.c_str(), kPrivateFolderMode);
}

std::string directory_of(const std::string& path) {
  const size_t slash = path.find_last_of('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

// Counts, syncs a write-ahead log that is closed with unsynced bytes in it, and seals a table with its first sync, which
// comes when it is whole.
class DatabaseEnv::SyncedFile : public leveldb::WritableFile {
 public:
  // `zeros_ahead`: see DatabaseEnv; 0 for a file that is not new.
  SyncedFile(DatabaseEnv& env, std::string name, size_t zeros_ahead, leveldb::WritableFile* file)
      : env_(env), name_(std::move(name)), log_(is_log(name_)), zeros_ahead_(log_ ? zeros_ahead : 0), file_(file) {
    if (is_table(name_)) seal_.emplace();
    std::lock_guard lock(env_.latch_mutex_);
    env_.writing_.insert(name_);
  }

  ~SyncedFile() override {
    // LevelDB drops its log by deleting it and looks at no status: what fails here is latched.
    env_.latch(sync_if_log());
    file_.reset();
    drop_zeros();
    std::lock_guard lock(env_.latch_mutex_);
    env_.writing_.erase(env_.writing_.find(name_));
  }

  leveldb::Status Append(const leveldb::Slice& data) override {
    unsynced_ = true;
    env_.counters_.written_bytes += data.size();
    if (log_) env_.counters_.log_bytes += data.size();
    if (seal_) env_.counters_.table_bytes += data.size();
    size_ += data.size();
    if (zeros_ahead_ != 0 && size_ > filled_to_ && std::max(last_piece_, size_ - synced_to_) < kLargeSync) {
      // Behind what is appended: our own bytes, some of them still in the file's buffer, are written over nothing.
      const leveldb::Status filled = env_.files_.write_zeros(name_, size_, zeros_ahead_);
      if (!filled.ok()) return filled;
      filled_to_ = size_ + zeros_ahead_;
      env_.counters_.written_bytes += zeros_ahead_;
    }
    if (seal_) seal_->add({data.data(), data.size()});
    leveldb::Status status = file_->Append(data);
    if (seal_ && env_.hooks_ != nullptr && size_ % kTableGrowthBytes < data.size()) env_.hooks_->table_grew();
    if (!status.ok() || size_ - written_back_ < kWriteBackBytes) return status;
    status = file_->Flush();
    const uint64_t from = std::exchange(written_back_, size_);
    // Who writes to a log has somebody waiting for it; who writes a table has time.
    env_.files_.write_back(name_, from, size_ - from, !log_);
    return status;
  }

  leveldb::Status Close() override {
    const leveldb::Status synced = sync_if_log();
    env_.latch(synced);
    const leveldb::Status closed = file_->Close();
    drop_zeros();
    return synced.ok() ? closed : synced;
  }

  // LevelDB flushes a table after each block, which would be a system call for some hundred bytes. Nobody reads a table that is
  // not whole, so that its pieces go out as Append() says.
  leveldb::Status Flush() override { return seal_ ? leveldb::Status::OK() : file_->Flush(); }

  leveldb::Status Sync() override {
    ++env_.counters_.syncs;
    if (seal_) {
      const std::string seal = seal_->bytes();
      seal_.reset();
      env_.counters_.written_bytes += seal.size();
      if (const leveldb::Status sealed = file_->Append(seal); !sealed.ok()) return sealed;
    }
    const leveldb::Status status = file_->Sync();
    if (status.ok()) unsynced_ = false;
    written_back_ = size_;
    last_piece_ = size_ - std::exchange(synced_to_, size_);
    return status;
  }

 private:
  leveldb::Status sync_if_log() {
    if (!log_ || !unsynced_) return leveldb::Status::OK();
    const leveldb::Status status = Sync();
    unsynced_ = false;  // a failed sync is not repeated: the pages are clean now, and a second one would
                        // prove nothing
    return status;
  }

  void drop_zeros() {
    // Zeros that stay cost room, and nothing else.
    if (filled_to_ > size_) (void)env_.files_.truncate(name_, size_);
    filled_to_ = 0;
  }

  DatabaseEnv& env_;
  const std::string name_;
  const bool log_;
  const size_t zeros_ahead_;
  uint64_t size_ = 0;       // appended
  uint64_t filled_to_ = 0;  // there are zeros, or our bytes, up to here
  uint64_t synced_to_ = 0;
  uint64_t last_piece_ = 0;    // between the last two syncs
  uint64_t written_back_ = 0;  // up to here it is on the disk, or on its way
  bool unsynced_ = false;
  std::optional<TableSeal> seal_;  // of a table that is not whole yet
  std::unique_ptr<leveldb::WritableFile> file_;
};

// A table as LevelDB reads it. What cannot be read is damage like a wrong checksum, whoever meets it: a get, or a compaction,
// whose failure comes back from a later write and says no more than this status does.
class DatabaseEnv::TableFile : public leveldb::RandomAccessFile {
 public:
  TableFile(const DatabaseEnv& env, std::string name, leveldb::RandomAccessFile* file)
      : env_(env), name_(std::move(name)), file_(file) {
    t_opening_table = {this, 0};
  }
  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
    if (is_background_thread && env_.hooks_ != nullptr && env_.hooks_->read_for_compaction(name_, offset, {scratch, size})) {
      *result = {scratch, size};
      return leveldb::Status::OK();
    }
    const leveldb::Status status = ReadScope::read(*file_, offset, size, result, scratch);
    if (t_opening_table.file == this && status.ok())
      t_opening_table.bytes += uncompressed_bytes_of({result->data(), result->size()});
    return as_damage(status, name_);
  }
  static leveldb::Status as_damage(const leveldb::Status& status, const std::string& name) {
    // LevelDB opens only what it needs. A NotFound would be taken for a row that is not there.
    const bool damage = status.IsNotFound() || (!status.ok() && is_damage(status));
    return damage ? leveldb::Status::Corruption(name, status.ToString()) : status;
  }

 private:
  const DatabaseEnv& env_;
  const std::string name_;
  const std::unique_ptr<leveldb::RandomAccessFile> file_;
};

DatabaseEnv::DatabaseEnv(FileSystem& files, Background background, size_t zeros_ahead, DatabaseHooks* hooks,
                         SalvagePolicy* salvage)
    : leveldb::EnvWrapper(&files),
      files_(files),
      hooks_(hooks),
      salvage_(salvage),
      zeros_ahead_(zeros_ahead),
      hold_(background == Background::kManual),
      manual_(background == Background::kManual) {}

DatabaseEnv::~DatabaseEnv() {
  {
    std::lock_guard lock(mutex_);
    STATOR_ASSERT(work_.empty(), "the database is closed before its Env, and waits for its work");
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

leveldb::Status DatabaseEnv::latched() const {
  if (!failed_.load(std::memory_order_acquire)) return leveldb::Status::OK();
  std::lock_guard lock(latch_mutex_);
  return latched_;
}

bool DatabaseEnv::is_being_written(const std::string& name) const {
  std::lock_guard lock(latch_mutex_);
  return writing_.contains(name);
}

void DatabaseEnv::latch(const leveldb::Status& status) {
  if (status.ok()) return;
  std::lock_guard lock(latch_mutex_);
  if (latched_.ok()) latched_ = status;
  failed_.store(true, std::memory_order_release);
}

leveldb::Status DatabaseEnv::sync_directory_of(const std::string& name) {
  ++counters_.directory_syncs;
  const leveldb::Status status = files_.sync_directory(directory_of(name));
  latch(status);
  return status;
}

leveldb::Status DatabaseEnv::wrap(const std::string& name, leveldb::WritableFile* file, size_t zeros_ahead,
                                  leveldb::WritableFile** out) {
  // A temporary file counts only once it is renamed, and the rename syncs the directory.
  const bool temporary = std::string_view(name).ends_with(kTemporaryFile);
  auto wrapped = std::make_unique<SyncedFile>(*this, name, zeros_ahead, file);
  const leveldb::Status status = temporary ? leveldb::Status::OK() : sync_directory_of(name);
  *out = status.ok() ? wrapped.release() : nullptr;
  return status;
}

leveldb::Status DatabaseEnv::NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) {
  *file = nullptr;
  if (leveldb::Status allowed = ReadScope::before_opening_table(); !allowed.ok()) return allowed;
  leveldb::RandomAccessFile* inner = nullptr;
  const leveldb::Status status = salvage_ != nullptr && name.ends_with(".ldb")
                                     ? open_salvaged_table(files_, name, *salvage_, &inner)
                                     : files_.NewRandomAccessFile(name, &inner);
  *file = status.ok() ? new TableFile(*this, name, inner) : nullptr;
  return TableFile::as_damage(status, name);
}

leveldb::Status DatabaseEnv::create_file(const std::string& name, std::unique_ptr<leveldb::WritableFile>& file) {
  leveldb::WritableFile* inner = nullptr;
  leveldb::WritableFile* wrapped = nullptr;
  leveldb::Status status = hooks_ != nullptr && is_table(name) ? hooks_->before_table() : leveldb::Status::OK();
  if (status.ok()) status = files_.NewWritableFile(name, &inner);
  if (status.ok()) status = wrap(name, inner, zeros_ahead_, &wrapped);
  if (!status.ok()) return status;
  file.reset(wrapped);
  if (hooks_ != nullptr && is_log(name)) file = hooks_->log_created(std::move(file));
  if (is_manifest(std::string_view(name).substr(name.rfind('/') + 1)))
    file = new_manifest_writer(*this, files_, name, std::move(file));
  return status;
}

leveldb::Status DatabaseEnv::NewWritableFile(const std::string& name, leveldb::WritableFile** file) {
  std::unique_ptr<leveldb::WritableFile> made;
  leveldb::Status status;
  if (defers_logs_ && is_log(name)) {
    made = log_switch_.begin([this, name](LogSwitch::File& log) { return create_file(name, log); });
  } else {
    status = create_file(name, made);
  }
  *file = made.release();
  if (!status.ok() || !is_log(name)) return status;
  {
    const std::lock_guard lock(mutex_);
    logs_.push_back(name);
  }
  if (hooks_ != nullptr) hooks_->log_begun(name);
  return status;
}

leveldb::Status DatabaseEnv::NewAppendableFile(const std::string& name, leveldb::WritableFile** file) {
  leveldb::WritableFile* inner = nullptr;
  const leveldb::Status status = files_.NewAppendableFile(name, &inner);
  if (status.ok()) return wrap(name, inner, 0, file);
  *file = nullptr;
  return status;
}

leveldb::Status DatabaseEnv::RenameFile(const std::string& from, const std::string& to) {
  const leveldb::Status status = files_.RenameFile(from, to);
  return status.ok() ? sync_directory_of(to) : status;
}

leveldb::Status DatabaseEnv::RemoveFile(const std::string& name) {
  ++counters_.table_changes;  // A long compaction also writes memory tables, and removes the log of each.
  // After a failed sync nobody knows which files the next start needs. LevelDB takes a failed rename for one that did not
  // happen, and would remove the MANIFEST that CURRENT names.
  leveldb::Status status = latched();
  if (status.ok()) {
    if (hooks_ != nullptr && is_log(name)) hooks_->log_removed(name);
    status = files_.RemoveFile(name);
  }
  if (hooks_ != nullptr && is_table(name)) hooks_->table_removed(name);
  const std::lock_guard lock(mutex_);
  if (std::erase(logs_, name) != 0) changed_.notify_all();
  return status;
}

void DatabaseEnv::Schedule(void (*function)(void*), void* argument) {
  // LevelDB holds its mutex: queue and return.
  std::lock_guard lock(mutex_);
  STATOR_ASSERT(!stopping_, "a database outlived its Env");
  work_.push_back({function, argument});
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  changed_.notify_all();
}

void DatabaseEnv::SleepForMicroseconds(int micros) {
  if (hooks_ == nullptr) files_.SleepForMicroseconds(micros);
}

void DatabaseEnv::run_background() {
  std::unique_lock lock(mutex_);
  hold_ = false;
  changed_.notify_all();
  changed_.wait(lock, [this] { return work_.empty() && !running_; });
  hold_ = manual_;
}

// LevelDB has work for as long as a full memory table waits, unless it has failed.
void DatabaseEnv::await_removal_of_previous_log() {
  std::unique_lock lock(mutex_);
  if (logs_.size() < 2) return;
  const std::string previous = logs_[logs_.size() - 2];
  changed_.wait(lock, [&] { return std::ranges::find(logs_, previous) == logs_.end() || (work_.empty() && !running_); });
}

bool DatabaseEnv::has_background_work() const {
  std::lock_guard lock(mutex_);
  return !work_.empty() || running_;
}

void DatabaseEnv::release_background() {
  std::lock_guard lock(mutex_);
  manual_ = false;
  hold_ = false;
  changed_.notify_all();
}

uint64_t DatabaseEnv::run_work(const Work& work) {
  const uint64_t before = counters_.table_bytes;
  work.function(work.argument);  // may call Schedule
  ++counters_.table_changes;
  return counters_.table_bytes - before;
}

void DatabaseEnv::run() {
  name_this_thread("compaction");
  is_background_thread = true;
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || (!hold_ && !work_.empty()); });
    if (stopping_) return;
    const Work work = work_.front();
    work_.pop_front();
    running_ = true;
    lock.unlock();
    if (hooks_ != nullptr) {
      hooks_->run_background([&] { return run_work(work); });
    } else {
      run_work(work);
    }
    lock.lock();
    running_ = false;
    changed_.notify_all();
  }
}

}  // namespace stator::storage
