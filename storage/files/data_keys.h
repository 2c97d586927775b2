// DataKeys: the keys that the files of a data folder are encrypted with. They lie in the folder, sealed with the master key:
//
//   DIR/KEYS     "stator-keys 1", then a line a key: its number, and what is sealed as hex digits, each line twice: a flipped bit
//   must
//                not cost all data
//
// New files get the newest key. Older ones are kept while a file has them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/master_key.h"
#include "os/mutex.h"
#include "storage/files/env.h"
#include "storage/files/error.h"
#include "storage/files/file_cipher.h"

namespace stator::storage {

// Thread-safe.
class DataKeys {
 public:
  static bool exist(FileSystem& files, const std::string& folder);
  // Of a folder that has some. kFormat where the master key does not open them: nothing was touched.
  static Result<std::unique_ptr<DataKeys>> open(FileSystem& files, const std::string& folder, const model::MasterKeys& master);
  // Makes the folder one with encrypted files. Requires that it is open (layout.h), and has none.
  static Result<std::unique_ptr<DataKeys>> create(FileSystem& files, const std::string& folder, const model::MasterKeys& master);

  // For new files.
  uint32_t current() const;
  // Null where there is none of that number. Valid as long as this.
  const KeyBytes* find(uint32_t number) const;
  // A new key for new files; all are sealed with the master key of now.
  Result<void> rotate();
  // Forgets those that no file has any more. The current one stays.
  Result<void> keep_only(const std::vector<uint32_t>& numbers);
  // Writes the file again unless it yields all the keys that it should have. Returns whether it did.
  Result<bool> repair_file();
  // Whether all are sealed with the master key of now: else rotate() is due.
  bool is_resealed() const;

 private:
  DataKeys(FileSystem& files, std::string folder, model::MasterKeys master)
      : files_(files), folder_(std::move(folder)), master_(std::move(master)) {}
  Result<void> read() REQUIRES(mutex_);
  Result<void> write(const std::vector<uint32_t>& numbers, uint32_t current) REQUIRES(mutex_);

  FileSystem& files_;
  const std::string folder_;
  const model::MasterKeys master_;
  mutable os::Mutex mutex_;
  std::map<uint32_t, KeyBytes> keys_ GUARDED_BY(mutex_);  // never removed before the end: readers may hold one
  std::vector<uint32_t> stored_ GUARDED_BY(mutex_);       // what the file has, in order; the last one is the current
  std::string sealed_with_ GUARDED_BY(mutex_);            // the master key's id
};

}  // namespace stator::storage
