// Encryption: what a process needs so that its data folder is encrypted: the keys, the file system above the disk, and a thread
// that brings each file to the key that new files get: after encryption was switched on or off, and after the master key has
// changed.
//
// Tables, closed segments and closed change logs are copied, at a pace. The rest is replaced by its writer: a log or a segment as
// it fills up, a MANIFEST when it is folded or at the next start. An old key is forgotten once no file has it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "model/master_key.h"
#include "os/once_value.h"
#include "storage/files/data_keys.h"
#include "storage/files/env_encrypted.h"

namespace stator::storage {

class Encryption {
 public:
  // Something for the log; `problem`: that needs somebody's attention. On the thread, or in check_keys().
  using Tell = std::function<void(bool problem, const std::string& text)>;

  // Null where `wanted` is false and nothing in the folder is encrypted. Touches nothing where the master key is missing (null)
  // or another one: the error says so. Requires that nobody has the folder open, and that `disk` outlives this.
  static Result<std::unique_ptr<Encryption>> open(FileSystem& disk, const std::string& folder, const model::MasterKeys* master,
                                                  bool wanted, Tell tell);
  // Whether the folder was last opened with encryption on. True in doubt, as when its store was wiped. Needs no key.
  static bool is_on(FileSystem& disk, const std::string& folder);
  ~Encryption();  // stops

  // For the store.
  FileSystem& files() { return files_; }
  // Whether new files are encrypted.
  bool encrypts() const { return files_.key_of_new_files() != 0; }
  // Whether the current master key alone opens the folder. Any thread.
  bool is_resealed() const { return keys_->is_resealed(); }
  // Begins with the files that are there. Once the store is open.
  void start();
  // After a start that was refused: takes back the keys that open() made, unless a file has one.
  void undo_if_unused();
  // Reads KEYS as a start would, and writes it again if it has lost a key. Any thread.
  Result<void> check_keys();
  // Before the store is closed.
  void stop();

  // All files once, on the caller's thread: how many have another key than new files, and could not be given that one now.
  size_t pass();

 private:
  Encryption(FileSystem& disk, std::string folder, std::unique_ptr<DataKeys> keys, bool wanted, Tell tell);
  void run();
  bool wait_for_turn(size_t bytes);
  // Nothing if they cannot be listed.
  std::optional<std::vector<std::string>> store_folders();
  // Returns how many files got the key of new files; nothing if it was stopped.
  std::optional<size_t> renew_files(const std::string& folder);
  // Adds the key of each file, as its header says. False if that of some file is not known.
  bool read_keys(const std::string& folder, std::vector<uint32_t>& keys);

  const std::string folder_;
  const std::unique_ptr<DataKeys> keys_;
  EncryptedFiles files_;
  const Tell tell_;
  std::optional<std::string> format_before_;  // the folder's FORMAT, if open() made its first keys
  os::OnceValue<bool> stopping_;
  std::chrono::steady_clock::time_point turn_{};  // the thread's: when the next piece is copied
  std::thread thread_;
};

}  // namespace stator::storage
