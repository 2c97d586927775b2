// The thread that renews files (encryption.h).
#include "storage/files/encryption.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "storage/files/durable_file.h"
#include "storage/files/layout.h"
#include "storage/files/table_seal.h"
#include "storage/files/thread_name.h"
#include "storage/files/wal_format.h"

namespace stator::storage {
namespace {

constexpr uint64_t kBytesPerSecond = 64 * 1024 * 1024;
constexpr auto kLookInterval = std::chrono::seconds(1);  // whether the master key is another one
constexpr auto kPassInterval = std::chrono::minutes(30);
constexpr int kListingsMax = 5;  // of a folder in which files are being renamed

// Written once, and by nobody while this runs.
// A segment of the Raft log is closed before the next one is created.
bool is_whole(const std::string& folder, const std::string& name, const std::string& newest_segment) {
  return is_table(name) || name == kLostRowsFile || folder.ends_with("/changes") || folder.ends_with("/vectors") ||
         (is_segment(name) && name != newest_segment);
}

bool is_clear_checkpoint(std::string_view file) {
  return file.size() > kWalHeader && file.substr(kWalHeader).starts_with(kCheckpointMagic);
}

bool has_encrypted_store(FileSystem& disk, const std::string& folder) {
  return std::ranges::any_of(std::array{"/stores/0/items/CURRENT", "/stores/0/log/CHECKPOINT"}, [&](const char* file) {
    std::string bytes;
    (void)leveldb::ReadFileToString(&disk, folder + file, &bytes);
    return read_file_header(bytes, [](uint32_t) { return nullptr; }).encrypted;
  });
}

}  // namespace

Result<std::unique_ptr<Encryption>> Encryption::open(FileSystem& disk, const std::string& folder, const model::MasterKeys* master,
                                                     bool wanted, Tell tell) {
  const bool exist = DataKeys::exist(disk, folder);
  if (!exist && has_encrypted_store(disk, folder) && !disk.FileExists(folder + "/WIPING")) {
    if (const auto open = DataFolder::open(disk, folder); !open) return Failure(open.error());  // as after an interrupted repair
    return Failure(Error{ErrorCode::kFormat, "The data folder is encrypted, and the file with its keys is missing; put it back",
                         folder + "/KEYS"});
  }
  if (!exist && !wanted) return std::unique_ptr<Encryption>();
  if (master == nullptr) {
    return Failure(Error{ErrorCode::kFormat,
                         exist ? "The data folder is encrypted, and there is no master key: give it with --master-key"
                               : "Encryption needs a master key: give all nodes of the cluster the same one with --master-key",
                         folder});
  }
  Result<std::unique_ptr<DataKeys>> keys = std::unique_ptr<DataKeys>();
  std::optional<std::string> format_before;
  if (exist) {
    keys = DataKeys::open(disk, folder, *master);
  } else {
    const auto open = DataFolder::open(disk, folder);  // ours, and in use by nobody else
    if (!open) return Failure(open.error());
    if (std::string text; leveldb::ReadFileToString(&disk, folder + "/FORMAT", &text).ok()) format_before = text;
    keys = DataKeys::create(disk, folder, *master);
  }
  if (!keys) return Failure(std::move(keys.error()));
  std::unique_ptr<Encryption> encryption(new Encryption(disk, folder, std::move(*keys), wanted, std::move(tell)));
  encryption->format_before_ = std::move(format_before);
  return encryption;
}

void Encryption::undo_if_unused() {
  const auto folders = format_before_ ? store_folders() : std::nullopt;
  leveldb::FileLock* lock = nullptr;  // a process that has opened the folder meanwhile may use the keys
  if (!folders || !files_.LockFile(folder_ + "/LOCK", &lock).ok()) return;
  std::vector<uint32_t> keys;
  const bool known = std::ranges::all_of(*folders, [&](const std::string& folder) { return read_keys(folder, keys); });
  if (known && std::ranges::all_of(keys, [](uint32_t key) { return key == 0; }) && files_.RemoveFile(folder_ + "/KEYS").ok()) {
    // An open that got further has given a folder without a store its final format.
    if (parse_data_format(*format_before_) == format_of_files(files_, folder_))
      (void)write_durably(files_, folder_ + "/FORMAT", *format_before_);
  }
  (void)files_.UnlockFile(lock);
}

std::optional<std::vector<std::string>> Encryption::store_folders() {
  std::vector<std::string> folders;
  if (!files_.GetChildren(folder_ + "/stores/0", &folders).ok()) return std::nullopt;
  std::erase_if(folders, [](const std::string& name) { return name.starts_with('.'); });
  for (std::string& folder : folders) folder.insert(0, folder_ + "/stores/0/");
  return folders;
}

// KEYS stays when encryption is switched off. Each open writes CURRENT and CHECKPOINT again, so those files tell.
bool Encryption::is_on(FileSystem& disk, const std::string& folder) {
  if (!DataKeys::exist(disk, folder)) return false;
  const auto read = [&](const std::string& file) {
    std::string text;
    return leveldb::ReadFileToString(&disk, folder + "/stores/0/" + file, &text).ok() ? text : std::string();
  };
  const bool log_is_clear =
      read("log/CURRENT").starts_with("MANIFEST-") || is_clear_checkpoint(read("log/" + std::string(kCheckpointFile)));
  return !(log_is_clear && read("items/CURRENT").starts_with("MANIFEST-"));
}

Encryption::Encryption(FileSystem& disk, std::string folder, std::unique_ptr<DataKeys> keys, bool wanted, Tell tell)
    : folder_(std::move(folder)), keys_(std::move(keys)), files_(disk, *keys_, folder_, wanted), tell_(std::move(tell)) {}

Encryption::~Encryption() { stop(); }

void Encryption::start() {
  thread_ = std::thread([this] {
    name_this_thread("encryption");
    run();
  });
}

Result<void> Encryption::check_keys() {
  const Result<bool> repaired = keys_->repair_file();
  if (!repaired) return Failure(repaired.error());
  if (*repaired) tell_(true, folder_ + "/KEYS was damaged or missing, and has been written again");
  return {};
}

void Encryption::stop() {
  stopping_.set(true);
  if (thread_.joinable()) thread_.join();
}

bool Encryption::wait_for_turn(size_t bytes) {
  turn_ = std::max(turn_, std::chrono::steady_clock::now()) + std::chrono::microseconds(bytes * 1'000'000 / kBytesPerSecond);
  return stopping_.wait_until(turn_) == nullptr;
}

void Encryption::run() {
  auto next_pass = std::chrono::steady_clock::now();
  while (true) {
    if (!keys_->is_resealed()) {
      const auto rotated = keys_->rotate();
      if (rotated) {
        tell_(false, "the master key has changed: files get a new key");
      } else {
        tell_(true, "the master key has changed, and the keys of files cannot be sealed with it: " + rotated.error().text());
      }
      next_pass = {};
    }
    if (std::chrono::steady_clock::now() >= next_pass) {
      pass();
      next_pass = std::chrono::steady_clock::now() + kPassInterval;
    }
    if (stopping_.wait_for(kLookInterval) != nullptr) return;
  }
}

std::optional<size_t> Encryption::renew_files(const std::string& folder) {
  std::vector<std::string> names;
  (void)files_.GetChildren(folder, &names);
  std::string newest_segment;
  for (const std::string& name : names) {
    if (is_segment(name)) newest_segment = std::max(newest_segment, name);
  }
  size_t renewed = 0;
  for (const std::string& name : names) {
    const std::string path = folder + "/" + name;
    if (name == "." || name == ".." || !is_whole(folder, name, newest_segment)) continue;
    if (name.ends_with(kTemporaryFile)) {  // what a crash left of a copy
      (void)files_.RemoveFile(path);
      continue;
    }
    const uint32_t wanted = files_.key_of_new_files();
    if (files_.key_of(path).value_or(wanted) == wanted || files_.is_being_written(path)) continue;
    bool stopped = false;
    const auto status = files_.renew(path, [&](size_t bytes) { return !(stopped = !wait_for_turn(bytes)); });
    if (stopped) return std::nullopt;
    renewed += status.ok() ? 1 : 0;
    if (!status.ok() && !status.IsNotFound()) tell_(true, "a file keeps its old key for now: " + status.ToString());
  }
  return renewed;
}

bool Encryption::read_keys(const std::string& folder, std::vector<uint32_t>& keys) {
  const size_t before = keys.size();
  for (int listing = 0; listing < kListingsMax; ++listing) {
    keys.resize(before);
    std::vector<std::string> names;
    if (!files_.GetChildren(folder, &names).ok()) return false;
    // A file that is gone may have been renamed, and the listing lack its new name. Tables are never renamed.
    const auto add_key = [&](const std::string& name) {
      if (name == "." || name == ".." || name == "LOCK") return true;
      const auto key = files_.key_of(folder + "/" + name);
      if (key) keys.push_back(*key);
      return key || (is_table(name) && !files_.FileExists(folder + "/" + name));
    };
    if (std::ranges::all_of(names, add_key)) return true;
  }
  return false;
}

// Which keys are in use is read from the files afterwards, and does not depend on what came of their renewal.
size_t Encryption::pass() {
  const auto folders = store_folders();
  if (!folders) return SIZE_MAX;
  size_t renewed = 0;
  for (const std::string& folder : *folders) {
    const auto more = renew_files(folder);
    if (!more) return SIZE_MAX;
    renewed += *more;
  }
  const uint32_t wanted = files_.key_of_new_files();
  if (renewed > 0) tell_(false, std::to_string(renewed) + (wanted == 0 ? " files were decrypted" : " files were encrypted"));
  const std::vector<uint32_t> unwritten = files_.keys_being_written();  // their headers may still be in a buffer
  std::vector<uint32_t> in_use;
  bool all_known = true;
  for (const std::string& folder : *folders) all_known = read_keys(folder, in_use) && all_known;
  const size_t left = in_use.size() - static_cast<size_t>(std::ranges::count(in_use, wanted));
  if (!all_known) return left;
  in_use.insert(in_use.end(), unwritten.begin(), unwritten.end());
  if (const auto kept = keys_->keep_only(in_use); !kept) tell_(true, "old keys stay for now: " + kept.error().text());
  return left;
}

}  // namespace stator::storage
