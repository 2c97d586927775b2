// Readers and writers that encrypt (env_encrypted.h).
#include "storage/files/env_encrypted.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "os/random.h"
#include "storage/files/wal_format.h"

namespace stator::storage {
namespace {

constexpr size_t kFileNonceBytes = 16;
constexpr size_t kCopyPiece = 256 * 1024;

std::string header_bytes_of(const FileHeader& header) { return header.cipher ? header.cipher->header() : std::string(); }

// Some file systems answer with memory of their own.
void own(leveldb::Slice* result, char* scratch) {
  if (result->data() == scratch || result->empty()) return;
  std::memmove(scratch, result->data(), result->size());
  *result = leveldb::Slice(scratch, result->size());
}

}  // namespace

// --- Writing

class EncryptedFiles::Writer final : public leveldb::WritableFile {
 public:
  Writer(EncryptedFiles& owner, std::string name, leveldb::WritableFile* file, std::optional<FileCipher> cipher, uint64_t size)
      : owner_(owner),
        name_(std::move(name)),
        cipher_(std::move(cipher)),
        size_(size),
        writing_(std::make_shared<Writing>()),
        file_(file) {
    writing_->data_key = cipher_ ? cipher_->data_key() : 0;
    writing_->readable = size;
    const os::MutexLock lock(owner_.mutex_);
    owner_.writing_[name_] = writing_;
  }
  ~Writer() override {
    file_.reset();
    const os::MutexLock lock(owner_.mutex_);
    if (const auto mine = owner_.writing_.find(name_); mine != owner_.writing_.end() && mine->second == writing_)
      owner_.writing_.erase(mine);
  }

  leveldb::Status Append(const leveldb::Slice& data) override {
    size_ += data.size();
    if (!cipher_) return file_->Append(data);
    text_.assign(data.data(), data.size());
    cipher_->apply(size_ - data.size(), text_.data(), text_.size());
    const leveldb::Status status = file_->Append(text_);
    if (text_.capacity() > kCopyPiece) std::string().swap(text_);
    return status;
  }
  leveldb::Status Close() override { return file_->Close(); }
  leveldb::Status Flush() override { return reached(file_->Flush()); }
  leveldb::Status Sync() override { return reached(file_->Sync()); }

 private:
  leveldb::Status reached(const leveldb::Status& status) {
    if (status.ok()) writing_->readable = size_;
    return status;
  }

  EncryptedFiles& owner_;
  const std::string name_;
  const std::optional<FileCipher> cipher_;  // none: it is clear
  uint64_t size_;
  const Written writing_;
  std::string text_;
  std::unique_ptr<leveldb::WritableFile> file_;
};

// --- Reading

class EncryptedFiles::InOrder final : public leveldb::SequentialFile {
 public:
  InOrder(leveldb::SequentialFile* file, FileCipher cipher, Written written)
      : cipher_(std::move(cipher)), written_(std::move(written)), file_(file) {}

  leveldb::Status Read(size_t size, leveldb::Slice* result, char* scratch) override {
    // Asked first: what is written meanwhile may be on the disk or not.
    const uint64_t end = written_ ? written_->readable.load() : UINT64_MAX;
    const leveldb::Status status = file_->Read(size, result, scratch);
    if (!status.ok()) return status;
    own(result, scratch);
    const size_t good = std::min<uint64_t>(result->size(), end > offset_ ? end - offset_ : 0);
    cipher_.apply(offset_, scratch, good);
    std::fill(scratch + good, scratch + result->size(), '\0');
    offset_ += result->size();
    return status;
  }
  leveldb::Status Skip(uint64_t bytes) override {
    offset_ += bytes;
    return file_->Skip(bytes);
  }

 private:
  const FileCipher cipher_;
  const Written written_;  // null: nobody writes it
  uint64_t offset_ = 0;
  const std::unique_ptr<leveldb::SequentialFile> file_;
};

class EncryptedFiles::AtRandom final : public leveldb::RandomAccessFile {
 public:
  struct Open {
    std::unique_ptr<leveldb::RandomAccessFile> file;
    std::optional<FileCipher> cipher;              // none: it is clear
    mutable std::atomic<uint64_t> replacement{0};  // this file is none of those up to it
  };
  AtRandom(EncryptedFiles& owner, std::string name, std::shared_ptr<const Open> open)
      : owner_(owner), name_(std::move(name)), open_(std::move(open)) {}

  static leveldb::Status open(EncryptedFiles& owner, const std::string& name, std::shared_ptr<const Open>& out) {
    auto opened = std::make_shared<Open>();
    opened->replacement = owner.replacements_.load();
    leveldb::RandomAccessFile* raw = nullptr;
    leveldb::Status status = owner.files_.NewRandomAccessFile(name, &raw);
    opened->file.reset(raw);
    std::array<char, kFileHeaderBytes> begin;
    leveldb::Slice bytes;
    if (status.ok()) status = raw->Read(0, begin.size(), &bytes, begin.data());
    if (!status.ok()) return status;
    FileHeader header =
        read_file_header({bytes.data(), bytes.size()}, [&owner](uint32_t number) { return owner.keys_.find(number); });
    if (header.encrypted && !header.cipher) return leveldb::Status::Corruption(name, "its header is damaged, or its key is gone");
    opened->cipher = std::move(header.cipher);
    out = std::move(opened);
    return status;
  }

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
    std::shared_ptr<const Open> open = open_.load();
    leveldb::Status status = read(*open, offset, size, result, scratch);
    if (owner_.replacements_.load() == open->replacement) return status;
    // Some file was replaced since. Where it was this one, the bytes may be those of the new one.
    const os::ReaderLock lock(owner_.replaced_mutex_);
    const auto replaced = owner_.replaced_.find(name_);
    if (replaced == owner_.replaced_.end() || replaced->second <= open->replacement) {
      open->replacement = owner_.replacements_.load();
      return status;
    }
    status = AtRandom::open(owner_, name_, open);
    if (!status.ok()) return status;
    open_.store(open);
    return read(*open, offset, size, result, scratch);
  }

 private:
  static leveldb::Status read(const Open& open, uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) {
    if (!open.cipher) return open.file->Read(offset, size, result, scratch);
    const leveldb::Status status = open.file->Read(offset + kFileHeaderBytes, size, result, scratch);
    if (!status.ok()) return status;
    own(result, scratch);
    open.cipher->apply(offset, scratch, result->size());
    return status;
  }

  EncryptedFiles& owner_;
  const std::string name_;
  mutable std::atomic<std::shared_ptr<const Open>> open_;
};

// --- The file system

EncryptedFiles::EncryptedFiles(FileSystem& files, DataKeys& keys, std::string folder, bool encrypts)
    : FileSystem(&files), files_(files), keys_(keys), stores_(std::move(folder) + "/stores/"), encrypts_(encrypts) {}

bool EncryptedFiles::is_data(const std::string& name) const {
  return name.starts_with(stores_) && name.find('/', stores_.size()) != std::string::npos;
}

leveldb::Status EncryptedFiles::header_of(const std::string& name, FileHeader& header) {
  leveldb::SequentialFile* raw = nullptr;
  leveldb::Status status = files_.NewSequentialFile(name, &raw);
  if (!status.ok()) return status;
  const std::unique_ptr<leveldb::SequentialFile> file(raw);
  std::array<char, kFileHeaderBytes> begin;
  leveldb::Slice bytes;
  status = file->Read(begin.size(), &bytes, begin.data());
  if (status.ok())
    header = read_file_header({bytes.data(), bytes.size()}, [this](uint32_t number) { return keys_.find(number); });
  if (header.encrypted && !header.cipher) return leveldb::Status::Corruption(name, "its header is damaged, or its key is gone");
  return status;
}

std::optional<uint32_t> EncryptedFiles::key_of(const std::string& name) {
  FileHeader header;
  if (!header_of(name, header).ok()) return std::nullopt;
  return header.data_key;
}

EncryptedFiles::Written EncryptedFiles::written(const std::string& name) const {
  const os::MutexLock lock(mutex_);
  const auto found = writing_.find(name);
  return found == writing_.end() ? nullptr : found->second;
}

bool EncryptedFiles::is_being_written(const std::string& name) const { return written(name) != nullptr; }

std::vector<uint32_t> EncryptedFiles::keys_being_written() const {
  const os::MutexLock beginning(beginning_mutex_);
  const os::MutexLock lock(mutex_);
  std::vector<uint32_t> keys;
  for (const auto& [name, writing] : writing_) keys.push_back(writing->data_key);
  return keys;
}

// Null: no zeros follow what was written.
EncryptedFiles::Written EncryptedFiles::written_before_crash(const std::string& name, const FileCipher& cipher) {
  std::string stored;
  if (!leveldb::ReadFileToString(&files_, name, &stored).ok() || stored.size() <= kFileHeaderBytes || stored.back() != '\0')
    return nullptr;
  std::string text = stored.substr(kFileHeaderBytes);
  cipher.apply(0, text.data(), text.size());
  const size_t end = scan_wal(text, [](std::string_view) { return std::string(); }).good_end;
  if (stored.find_first_not_of('\0', kFileHeaderBytes + end) != std::string::npos) return nullptr;
  auto written = std::make_shared<Writing>();
  written->readable = end;
  return written;
}

leveldb::Status EncryptedFiles::NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) {
  if (!is_data(name)) return files_.NewSequentialFile(name, file);
  *file = nullptr;
  FileHeader header;
  std::unique_ptr<leveldb::SequentialFile> inner;
  leveldb::Status status = header_of(name, header);
  // Another file can take the name at any moment: a checkpoint, or a copy with a new key. No two have the same header, so one
  // that is found before and after the open belongs to the opened file.
  for (bool replaced = true; status.ok() && replaced;) {
    const std::string before = header_bytes_of(std::exchange(header, {}));
    leveldb::SequentialFile* raw = nullptr;
    status = files_.NewSequentialFile(name, &raw);
    inner.reset(raw);
    if (status.ok()) status = header_of(name, header);
    replaced = header_bytes_of(header) != before;
  }
  if (!status.ok()) return status;
  if (!header.cipher) {
    *file = inner.release();
    return status;
  }
  status = inner->Skip(kFileHeaderBytes);
  Written end = is_log(name) ? written(name) : nullptr;
  if (is_log(name) && end == nullptr) end = written_before_crash(name, *header.cipher);
  if (status.ok()) *file = new InOrder(inner.release(), std::move(*header.cipher), std::move(end));
  return status;
}

leveldb::Status EncryptedFiles::NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) {
  if (!is_data(name)) return files_.NewRandomAccessFile(name, file);
  *file = nullptr;
  std::shared_ptr<const AtRandom::Open> open;
  const os::ReaderLock lock(replaced_mutex_);  // it does not become another one meanwhile
  const leveldb::Status status = AtRandom::open(*this, name, open);
  if (status.ok()) *file = new AtRandom(*this, name, std::move(open));
  return status;
}

leveldb::Status EncryptedFiles::wrap(const std::string& name, leveldb::WritableFile* file, std::optional<FileCipher> cipher,
                                     uint64_t size, leveldb::WritableFile** out) {
  *out = new Writer(*this, name, file, std::move(cipher), size);
  return leveldb::Status::OK();
}

void EncryptedFiles::give_up_renewal(const std::string& name) {
  const os::MutexLock lock(mutex_);
  if (renewing_ == name) renewing_.clear();
}

leveldb::Status EncryptedFiles::RemoveFile(const std::string& name) {
  give_up_renewal(name);
  return files_.RemoveFile(name);
}

leveldb::Status EncryptedFiles::RenameFile(const std::string& from, const std::string& to) {
  give_up_renewal(from);
  give_up_renewal(to);
  return files_.RenameFile(from, to);
}

leveldb::Status EncryptedFiles::NewWritableFile(const std::string& name, leveldb::WritableFile** file) {
  if (!is_data(name)) return files_.NewWritableFile(name, file);
  const os::MutexLock beginning(beginning_mutex_);
  give_up_renewal(name);
  const leveldb::Status status = files_.NewWritableFile(name, file);
  return status.ok() ? begin_file(name, file) : status;
}

leveldb::Status EncryptedFiles::overwrite_file(const std::string& name, leveldb::WritableFile** file) {
  if (!is_data(name)) return files_.overwrite_file(name, file);
  const os::MutexLock beginning(beginning_mutex_);
  give_up_renewal(name);
  // Clear bytes, or those of a retired key, must not stay in a file that counts as having the current key.
  if (key_of(name) != key_of_new_files()) return leveldb::Status::NotSupported(name, "it has another key");
  const leveldb::Status status = files_.overwrite_file(name, file);
  return status.ok() ? begin_file(name, file) : status;
}

leveldb::Status EncryptedFiles::begin_file(const std::string& name, leveldb::WritableFile** file) {
  std::unique_ptr<leveldb::WritableFile> inner(std::exchange(*file, nullptr));
  if (!encrypts_) return wrap(name, inner.release(), std::nullopt, 0, file);
  const uint32_t number = keys_.current();
  FileCipher cipher(number, *keys_.find(number), os::random_bytes(kFileNonceBytes));
  if (const leveldb::Status begun = inner->Append(cipher.header()); !begun.ok()) return begun;
  return wrap(name, inner.release(), std::move(cipher), 0, file);
}

leveldb::Status EncryptedFiles::NewAppendableFile(const std::string& name, leveldb::WritableFile** file) {
  if (!is_data(name)) return files_.NewAppendableFile(name, file);
  if (!files_.FileExists(name)) return NewWritableFile(name, file);
  const os::MutexLock beginning(beginning_mutex_);
  give_up_renewal(name);
  *file = nullptr;
  FileHeader header;
  uint64_t size = 0;
  leveldb::Status status = header_of(name, header);
  if (status.ok()) status = files_.GetFileSize(name, &size);
  leveldb::WritableFile* inner = nullptr;
  if (status.ok()) status = files_.NewAppendableFile(name, &inner);
  if (!status.ok()) return status;
  return wrap(name, inner, std::move(header.cipher), size - (header.encrypted ? kFileHeaderBytes : 0), file);
}

leveldb::Status EncryptedFiles::GetFileSize(const std::string& name, uint64_t* size) {
  const leveldb::Status status = files_.GetFileSize(name, size);
  if (!status.ok() || !is_data(name)) return status;
  FileHeader header;
  if (const leveldb::Status read = header_of(name, header); !read.ok()) return read;
  if (header.encrypted) *size -= kFileHeaderBytes;
  return status;
}

// Both are for files that are written from their begin on, so by this process.
leveldb::Status EncryptedFiles::write_zeros(const std::string& name, uint64_t offset, size_t bytes) {
  return files_.write_zeros(name, offset + shift_of_new(name), bytes);
}
void EncryptedFiles::write_back(const std::string& name, uint64_t offset, uint64_t bytes, bool wait) {
  files_.write_back(name, offset + shift_of_new(name), bytes, wait);
}

leveldb::Status EncryptedFiles::truncate(const std::string& name, uint64_t size) {
  FileHeader header;
  if (is_data(name)) {
    if (const leveldb::Status read = header_of(name, header); !read.ok()) return read;
  }
  return files_.truncate(name, size + (header.encrypted ? kFileHeaderBytes : 0));
}

leveldb::Status EncryptedFiles::renew(const std::string& name, const std::function<bool(size_t bytes)>& pace) {
  const std::string beside = name + std::string(kTemporaryFile);
  {
    const os::MutexLock beginning(beginning_mutex_);
    const os::MutexLock lock(mutex_);
    if (writing_.contains(name)) return leveldb::Status::NotFound(name, "is being written");
    renewing_ = name;
  }
  leveldb::SequentialFile* from = nullptr;
  leveldb::WritableFile* to = nullptr;
  leveldb::Status status = NewSequentialFile(name, &from);
  const std::unique_ptr<leveldb::SequentialFile> in(from);
  if (status.ok()) status = NewWritableFile(beside, &to);
  std::unique_ptr<leveldb::WritableFile> out(to);
  std::string scratch(kCopyPiece, '\0');
  bool wanted = true;
  while (status.ok()) {
    wanted = pace(kCopyPiece);
    if (!wanted) break;
    leveldb::Slice piece;
    status = in->Read(scratch.size(), &piece, scratch.data());
    if (!status.ok() || piece.empty()) break;
    status = out->Append(piece);
  }
  if (status.ok() && wanted) status = out->Sync();
  if (status.ok() && wanted) status = out->Close();
  out.reset();
  {
    const os::WriterLock replacing(replaced_mutex_);
    const os::MutexLock lock(mutex_);
    wanted = wanted && renewing_ == name;  // else it was deleted, or is another one
    renewing_.clear();
    if (status.ok() && wanted) {
      replaced_[name] = ++replacements_;
      status = files_.RenameFile(beside, name);
    }
  }
  if (!status.ok() || !wanted) {
    (void)files_.RemoveFile(beside);
    return status.ok() ? leveldb::Status::NotFound(name, "the copy was abandoned") : status;
  }
  return status.ok() ? files_.sync_directory(directory_of(name)) : status;
}

}  // namespace stator::storage
