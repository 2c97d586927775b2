// Files in memory, and the list of changes that brings the disk to the same state (env_staged.h).
#include "storage/files/env_staged.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/files/durable_file.h"
#include "storage/files/table_seal.h"
#include "storage/files/wal_format.h"

namespace stator::storage {
namespace {

constexpr size_t kCommitPieceBytes = size_t{256} << 10U;
constexpr std::string_view kSpillPrefix = "/staged-";
constexpr size_t kSpillBytes = size_t{256} << 10U;

leveldb::Status no_staged_file(const std::string& name) { return leveldb::Status::NotFound(name, "No such file or directory"); }

}  // namespace

// Holds the mutex, and is true, unless the changes have been committed. clang has no conditional locks, so it assumes that the
// mutex is held in both cases.
class STATOR_THREAD_ANNOTATION(scoped_lockable) StagedFiles::StagingLock {
 public:
  explicit StagingLock(StagedFiles& owner) STATOR_THREAD_ANNOTATION(acquire_capability(owner.mutex_)) {
    if (owner.committed_) return;
    lock_.emplace(owner.mutex_);
    if (owner.committed_) lock_.reset();
  }
  ~StagingLock() STATOR_THREAD_ANNOTATION(release_capability()) {}
  explicit operator bool() const { return lock_.has_value(); }

 private:
  std::optional<os::MutexLock> lock_;
};

struct StagedFiles::File {
  std::string name;  // at its creation
  std::string data;
  uint64_t size = 0;
  bool extensible = true;
  size_t readers = 0;
  std::string spilled;  // where it is on the disk instead of in `data`. Calls on it are not staged then
  // Set by commit(), or by a spill.
  size_t written = 0;
  std::unique_ptr<leveldb::WritableFile> out;
  std::unique_ptr<leveldb::RandomAccessFile> in;  // if it is null, readers keep using `data`

  leveldb::Status write_up_to(size_t end) {
    leveldb::Status status;
    while (status.ok() && written < end) {
      const size_t size = std::min(end - written, kCommitPieceBytes);
      status = out->Append({data.data() + written, size});
      written += size;
    }
    return status;
  }
};

class StagedFiles::Writer final : public leveldb::WritableFile {
 public:
  Writer(StagedFiles& owner, std::shared_ptr<File> file) : owner_(owner), file_(std::move(file)) {}
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;
  ~Writer() override {
    (void)run_or_stage([](File& file) {
      file.out.reset();
      return leveldb::Status::OK();
    });
  }

  leveldb::Status Append(const leveldb::Slice& data) override {
    const StagingLock lock(owner_);
    if (!lock) return file_->out->Append(data);
    if (!file_->extensible) return leveldb::Status::NotSupported("an existing file cannot be extended while the store opens");
    file_->size += data.size();
    if (is_temporary() && is_large()) {
      leveldb::Status status = owner_.spill(*file_);
      return status.ok() ? file_->out->Append(data) : status;
    }
    file_->data.append(data.data(), data.size());
    owner_.bytes_left_ -= std::min<uint64_t>(owner_.bytes_left_, data.size());
    return owner_.bytes_left_ == 0 ? owner_.commit_locked() : owner_.failure_;
  }
  leveldb::Status Flush() override { return StagingLock(owner_) ? leveldb::Status::OK() : file_->out->Flush(); }
  leveldb::Status Sync() override {
    return run_or_stage([](File& file) { return file.out->Sync(); });
  }
  leveldb::Status Close() override {
    // A table is spilled only when it is whole, because a compaction may be writing it when the commit renames it.
    if (const StagingLock lock(owner_); lock && is_table(file_->name) && is_large()) {
      leveldb::Status status = owner_.spill(*file_);
      if (status.ok()) status = file_->out->Sync();
      if (!status.ok()) return status;
    }
    return run_or_stage([](File& file) {
      const std::unique_ptr<leveldb::WritableFile> out = std::move(file.out);
      return out->Close();
    });
  }

 private:
  // Logs and MANIFESTs never spill: what is appended to them later must not reach the disk before its turn.
  [[nodiscard]] bool is_temporary() const {
    return file_->name.ends_with(kTemporaryFile) || file_->name.ends_with(kTemporarySuffix);
  }
  [[nodiscard]] bool is_large() const { return owner_.spills_ && file_->size > kSpillBytes; }

  leveldb::Status run_or_stage(leveldb::Status (*call)(File&)) {
    const StagingLock lock(owner_);
    if (!lock || !file_->spilled.empty()) return call(*file_);
    owner_.changes_.emplace_back([file = file_, end = file_->data.size(), call] {
      if (!file->spilled.empty()) return leveldb::Status::OK();
      const leveldb::Status status = file->write_up_to(end);
      return status.ok() ? call(*file) : status;
    });
    return owner_.failure_;
  }

  StagedFiles& owner_;
  const std::shared_ptr<File> file_;
};

class StagedFiles::Reader final : public leveldb::RandomAccessFile {
 public:
  Reader(StagedFiles& owner, std::shared_ptr<File> file) REQUIRES(owner.mutex_) : owner_(owner), file_(std::move(file)) {
    ++file_->readers;
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() override {
    if (const StagingLock lock(owner_); lock && --file_->readers == 0) file_->in.reset();
  }

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
    const StagingLock lock(owner_);
    if (file_->in) return file_->in->Read(offset, size, result, scratch);
    *result = {scratch, offset < file_->data.size() ? file_->data.copy(scratch, size, offset) : 0};
    return leveldb::Status::OK();
  }

 private:
  StagedFiles& owner_;
  const std::shared_ptr<File> file_;
};

class StagedFiles::InOrder final : public leveldb::SequentialFile {
 public:
  InOrder(StagedFiles& owner, std::shared_ptr<File> file) REQUIRES(owner.mutex_) : reader_(owner, std::move(file)) {}
  leveldb::Status Read(size_t size, leveldb::Slice* result, char* scratch) override {
    leveldb::Status status = reader_.Read(offset_, size, result, scratch);
    if (status.ok()) offset_ += result->size();
    return status;
  }
  leveldb::Status Skip(uint64_t bytes) override {
    offset_ += bytes;
    return leveldb::Status::OK();
  }

 private:
  const Reader reader_;
  uint64_t offset_ = 0;
};

StagedFiles::~StagedFiles() {
  for (const std::string& name : spilled_) (void)disk_.RemoveFile(name);
}

leveldb::Status StagedFiles::spill(File& file) {
  if (!file.spilled.empty()) return leveldb::Status::OK();
  // A file that a crash has left under this name is overwritten, so starts that are killed do not fill the disk.
  std::string name;
  for (int number = 0; name.empty() || entries_.contains(name); ++number)
    name = directory_of(file.name).append(kSpillPrefix).append(std::to_string(number)).append(kTemporaryFile);
  entries_[name] = {};  // hides it
  spilled_.push_back(name);
  leveldb::WritableFile* out = nullptr;
  leveldb::Status status = disk_.NewWritableFile(name, &out);
  file.out.reset(out);
  if (status.ok()) status = file.write_up_to(file.data.size());
  if (!status.ok()) return failure_ = status;
  file.spilled = name;
  std::string().swap(file.data);
  return status;
}

leveldb::Status StagedFiles::open_reader(File& file) {
  if (file.spilled.empty() || file.in) return leveldb::Status::OK();
  leveldb::RandomAccessFile* in = nullptr;
  leveldb::Status status = disk_.NewRandomAccessFile(file.spilled, &in);
  file.in.reset(in);
  return status;
}

StagedFiles::Entry StagedFiles::find(const std::string& name) {
  if (const auto staged = entries_.find(name); staged != entries_.end()) return staged->second;
  return {nullptr, disk_.FileExists(name) ? name : std::string()};
}

leveldb::Status StagedFiles::commit() {
  const StagingLock lock(*this);
  return lock ? commit_locked() : leveldb::Status::OK();
}

void StagedFiles::commit_after(uint64_t bytes) {
  const os::MutexLock lock(mutex_);
  bytes_left_ = bytes;
}

leveldb::Status StagedFiles::commit_locked() {
  for (const Change& change : std::exchange(changes_, {})) {
    if (failure_.ok()) failure_ = change();
  }
  for (const auto& [name, entry] : entries_) {
    if (!failure_.ok() || !entry.file || !entry.file->out) continue;
    failure_ = entry.file->write_up_to(entry.file->data.size());
    if (failure_.ok()) failure_ = entry.file->out->Flush();
  }
  if (!failure_.ok()) return failure_;
  for (const auto& [name, entry] : std::exchange(entries_, {})) {
    if (!entry.file) continue;
    leveldb::RandomAccessFile* in = nullptr;
    if (entry.file->readers > 0 && !disk_.NewRandomAccessFile(name, &in).ok()) continue;
    entry.file->in.reset(in);
    std::string().swap(entry.file->data);
  }
  spilled_.clear();
  committed_ = true;
  return failure_;
}

leveldb::Status StagedFiles::sync_directory(const std::string& directory) {
  const StagingLock lock(*this);
  if (!lock) return disk_.sync_directory(directory);
  changes_.emplace_back([this, directory] { return disk_.sync_directory(directory); });
  return failure_;
}

// These three only make syncs quicker, so there is nothing to stage.
leveldb::Status StagedFiles::write_zeros(const std::string& name, uint64_t offset, size_t bytes) {
  return StagingLock(*this) ? leveldb::Status::OK() : disk_.write_zeros(name, offset, bytes);
}

leveldb::Status StagedFiles::truncate(const std::string& name, uint64_t size) {
  return StagingLock(*this) ? leveldb::Status::OK() : disk_.truncate(name, size);
}

void StagedFiles::write_back(const std::string& name, uint64_t offset, uint64_t bytes, bool wait) {
  if (committed_) disk_.write_back(name, offset, bytes, wait);
}

leveldb::Status StagedFiles::overwrite_file(const std::string& name, leveldb::WritableFile** file) {
  return committed_ ? disk_.overwrite_file(name, file) : leveldb::Status::NotSupported(name);
}

leveldb::Status StagedFiles::NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) {
  const StagingLock lock(*this);
  if (!lock) return disk_.NewSequentialFile(name, file);
  const Entry entry = find(name);
  *file = nullptr;
  if (entry.file) {
    leveldb::Status status = open_reader(*entry.file);
    if (status.ok()) *file = new InOrder(*this, entry.file);
    return status;
  }
  return entry.disk_name.empty() ? no_staged_file(name) : disk_.NewSequentialFile(entry.disk_name, file);
}

leveldb::Status StagedFiles::NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) {
  const StagingLock lock(*this);
  if (!lock) return disk_.NewRandomAccessFile(name, file);
  const Entry entry = find(name);
  *file = nullptr;
  if (entry.file) {
    leveldb::Status status = open_reader(*entry.file);
    if (status.ok()) *file = new Reader(*this, entry.file);
    return status;
  }
  return entry.disk_name.empty() ? no_staged_file(name) : disk_.NewRandomAccessFile(entry.disk_name, file);
}

leveldb::Status StagedFiles::NewWritableFile(const std::string& name, leveldb::WritableFile** file) {
  const StagingLock lock(*this);
  if (!lock) return disk_.NewWritableFile(name, file);
  const auto staged = std::make_shared<File>();
  staged->name = name;
  entries_[name] = {staged, {}};
  changes_.emplace_back([this, name, staged] {
    if (!staged->spilled.empty()) return disk_.RenameFile(staged->spilled, name);
    leveldb::WritableFile* out = nullptr;
    leveldb::Status status = disk_.NewWritableFile(name, &out);
    staged->out.reset(out);
    return status;
  });
  *file = new Writer(*this, staged);
  return leveldb::Status::OK();
}

leveldb::Status StagedFiles::NewAppendableFile(const std::string& name, leveldb::WritableFile** file) {
  const StagingLock lock(*this);
  if (!lock) return disk_.NewAppendableFile(name, file);
  const Entry entry = find(name);
  const auto staged = entry.file ? entry.file : std::make_shared<File>();
  if (entry.disk_name.empty()) entries_[name] = {staged, {}};
  staged->extensible = entry.disk_name.empty();
  changes_.emplace_back([this, name, staged] {
    leveldb::WritableFile* out = nullptr;
    leveldb::Status status = disk_.NewAppendableFile(name, &out);
    staged->out.reset(out);
    return status;
  });
  *file = new Writer(*this, staged);
  return leveldb::Status::OK();
}

bool StagedFiles::FileExists(const std::string& name) {
  const StagingLock lock(*this);
  if (!lock) return disk_.FileExists(name);
  const Entry entry = find(name);
  return entry.file || entry.folder || !entry.disk_name.empty();
}

leveldb::Status StagedFiles::GetChildren(const std::string& directory, std::vector<std::string>* names) {
  const StagingLock lock(*this);
  if (!lock) return disk_.GetChildren(directory, names);
  names->clear();
  const Entry folder = find(directory);
  if (!folder.folder) {
    leveldb::Status listed = folder.disk_name.empty() ? no_staged_file(directory) : disk_.GetChildren(directory, names);
    if (!listed.ok()) return listed;
  }
  const std::string prefix = directory + "/";
  std::erase_if(*names, [&](const std::string& name) REQUIRES(mutex_) { return entries_.contains(prefix + name); });
  for (auto at = entries_.lower_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at) {
    const auto& [name, entry] = *at;
    const bool exists = entry.file || entry.folder || !entry.disk_name.empty();
    if (exists && name.find('/', prefix.size()) == std::string::npos) names->push_back(name.substr(prefix.size()));
  }
  return leveldb::Status::OK();
}

leveldb::Status StagedFiles::GetFileSize(const std::string& name, uint64_t* size) {
  const StagingLock lock(*this);
  if (!lock) return disk_.GetFileSize(name, size);
  const Entry entry = find(name);
  *size = entry.file ? entry.file->size : 0;
  if (entry.file) return leveldb::Status::OK();
  return entry.disk_name.empty() ? no_staged_file(name) : disk_.GetFileSize(entry.disk_name, size);
}

leveldb::Status StagedFiles::remove(const std::string& name, Change change) {
  const Entry entry = find(name);
  if (!entry.file && !entry.folder && entry.disk_name.empty()) return no_staged_file(name);
  entries_[name] = {};
  changes_.push_back(std::move(change));
  return leveldb::Status::OK();
}

leveldb::Status StagedFiles::RemoveFile(const std::string& name) {
  const StagingLock lock(*this);
  const bool left_by_a_crash = lock && spills_ && !entries_.contains(name) && name.ends_with(kTemporaryFile) &&
                               name.compare(directory_of(name).size(), kSpillPrefix.size(), kSpillPrefix) == 0;
  if (!lock || left_by_a_crash) return disk_.RemoveFile(name);
  return remove(name, [this, name] { return disk_.RemoveFile(name); });
}

leveldb::Status StagedFiles::RemoveDir(const std::string& name) {
  const StagingLock lock(*this);
  return lock ? remove(name, [this, name] { return disk_.RemoveDir(name); }) : disk_.RemoveDir(name);
}

leveldb::Status StagedFiles::RenameFile(const std::string& from, const std::string& to) {
  const StagingLock lock(*this);
  if (!lock) return disk_.RenameFile(from, to);
  Entry entry = find(from);
  leveldb::Status status = remove(from, [this, from, to] { return disk_.RenameFile(from, to); });
  if (status.ok()) entries_[to] = std::move(entry);
  return status;
}

leveldb::Status StagedFiles::CreateDir(const std::string& name) {
  const StagingLock lock(*this);
  if (!lock) return disk_.CreateDir(name);
  if (const Entry entry = find(name); entry.folder || !entry.disk_name.empty())
    return leveldb::Status::IOError(name, "File exists");
  entries_[name].folder = true;
  changes_.emplace_back([this, name] { return disk_.CreateDir(name); });
  return leveldb::Status::OK();
}

leveldb::Status StagedFiles::LockFile(const std::string& name, leveldb::FileLock** lock) {
  const StagingLock staging(*this);
  if (!staging || !find(directory_of(name)).folder) return disk_.LockFile(name, lock);
  *lock = &unused_lock_;
  return leveldb::Status::OK();
}

leveldb::Status StagedFiles::UnlockFile(leveldb::FileLock* lock) {
  return lock == &unused_lock_ ? leveldb::Status::OK() : disk_.UnlockFile(lock);
}

}  // namespace stator::storage
