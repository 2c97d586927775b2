// EncryptedFiles: the files of a store, encrypted, under the databases and the change log. Clear files and those with older keys
// are read as well, so that a folder changes from one to the other while it is in use (encryption.h).
//
//   LevelDB, ChangeLog  -->  DatabaseEnv (env.h)  -->  EncryptedFiles  -->  the disk
//
// Only what lies in DIR/stores/N/ is encrypted: the rest says which folder this is, and nothing of what is stored.
//
// A log is filled with zeros ahead of its writer (env.h). They are written as they are: encrypted, they would show what later
// stands in their place. While the log is written they are read as zeros. After a crash nobody knows where they begin, but the
// records before them: is_blank() asks whether there is anything behind those.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "os/mutex.h"
#include "storage/files/data_keys.h"
#include "storage/files/env.h"
#include "storage/files/file_cipher.h"

namespace stator::storage {

class EncryptedFiles final : public FileSystem {
 public:
  // Requires that `files` and `keys` outlive this. `encrypts`: new files; else they are clear.
  EncryptedFiles(FileSystem& files, DataKeys& keys, std::string folder, bool encrypts);

  // The key that a file has: 0: it is clear. nullopt: it is gone, or cannot be read.
  std::optional<uint32_t> key_of(const std::string& name);
  // The key that a new file gets now; 0: it will be clear.
  uint32_t key_of_new_files() const { return encrypts_ ? keys_.current() : 0; }
  // Puts a copy with that key in the place of a file that nobody writes any more. One at a time. Who reads it goes on. `pace` is
  // told of each piece, and ends it where it returns false. NotFound if the file was not replaced because it went or changed.
  leveldb::Status renew(const std::string& name, const std::function<bool(size_t bytes)>& pace);
  bool is_being_written(const std::string& name) const;
  std::vector<uint32_t> keys_being_written() const;

  leveldb::Status sync_directory(const std::string& directory) override { return files_.sync_directory(directory); }
  uint64_t free_bytes(const std::string& directory) const override { return files_.free_bytes(directory); }
  bool can_overwrite() const override { return files_.can_overwrite(); }
  // The file gets a new nonce, and so a new key of its own: no place is written twice under one key.
  leveldb::Status overwrite_file(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status write_zeros(const std::string& name, uint64_t offset, size_t bytes) override;
  leveldb::Status truncate(const std::string& name, uint64_t size) override;
  void write_back(const std::string& name, uint64_t offset, uint64_t bytes, bool wait) override;

  leveldb::Status NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status GetFileSize(const std::string& name, uint64_t* size) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;

 private:
  class Writer;
  class InOrder;
  class AtRandom;
  struct Writing {
    uint32_t data_key = 0;
    std::atomic<uint64_t> readable{0};  // up to here it is with the system
  };
  using Written = std::shared_ptr<Writing>;

  bool is_data(const std::string& name) const;
  leveldb::Status header_of(const std::string& name, FileHeader& header);
  leveldb::Status wrap(const std::string& name, leveldb::WritableFile* file, std::optional<FileCipher> cipher, uint64_t size,
                       leveldb::WritableFile** out) REQUIRES(beginning_mutex_);
  // Replaces `*file`, which is at its start, with a writer that has the key of new files.
  leveldb::Status begin_file(const std::string& name, leveldb::WritableFile** file) REQUIRES(beginning_mutex_);
  uint64_t shift_of_new(const std::string& name) const { return encrypts_ && is_data(name) ? kFileHeaderBytes : 0; }
  Written written(const std::string& name) const;
  Written written_before_crash(const std::string& name, const FileCipher& cipher);
  // Another file comes under this name, or none: a copy of the old one must not.
  void give_up_renewal(const std::string& name);

  FileSystem& files_;
  DataKeys& keys_;
  const std::string stores_;
  const bool encrypts_;

  // Held from before a file is opened for writing until writing_ has it, and taken before mutex_. Otherwise a copy could take the
  // place of a file that has just been opened, or its key could be forgotten.
  mutable os::Mutex beginning_mutex_;
  mutable os::Mutex mutex_;
  std::map<std::string, Written> writing_ GUARDED_BY(mutex_);
  std::string renewing_ GUARDED_BY(mutex_);  // what renew() copies; empty: nothing, or not any more

  // Files that were replaced while this process runs, and by which one of the replacements: a reader that opens its file again
  // for each read (read_file.h) must not take the new bytes for the old ones.
  std::atomic<uint64_t> replacements_{0};
  os::SharedMutex replaced_mutex_;
  std::map<std::string, uint64_t> replaced_ GUARDED_BY(replaced_mutex_);
};

}  // namespace stator::storage
