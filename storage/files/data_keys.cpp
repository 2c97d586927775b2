// The file KEYS (data_keys.h).
#include "storage/files/data_keys.h"

#include <algorithm>
#include <cstring>
#include <sstream>
#include <utility>

#include "model/assert.h"
#include "model/digest.h"
#include "model/text.h"
#include "os/random.h"
#include "storage/files/data_format.h"
#include "storage/files/durable_file.h"
#include "storage/files/status.h"

namespace stator::storage {
namespace {

constexpr std::string_view kKeysFirstLine = "stator-keys 1";

std::string path_of(const std::string& folder) { return folder + "/KEYS"; }
std::string place_of(uint32_t number) { return "data key " + std::to_string(number); }

// Damage is found by whoever opens what this gives.
std::string of_hex(std::string_view text) {
  std::string out;
  for (; text.size() >= 2; text.remove_prefix(2))
    out.push_back(static_cast<char>(model::leading_number<uint8_t>(text.substr(0, 2), 16).value_or(0)));
  return out;
}

}  // namespace

bool DataKeys::exist(FileSystem& files, const std::string& folder) { return files.FileExists(path_of(folder)); }

Result<std::unique_ptr<DataKeys>> DataKeys::open(FileSystem& files, const std::string& folder, const model::MasterKeys& master) {
  std::unique_ptr<DataKeys> keys(new DataKeys(files, folder, master));
  const os::MutexLock lock(keys->mutex_);
  if (auto done = keys->read(); !done) return Failure(std::move(done.error()));
  return keys;
}

Result<std::unique_ptr<DataKeys>> DataKeys::create(FileSystem& files, const std::string& folder,
                                                   const model::MasterKeys& master) {
  // Versions that know of no encryption must not take the files for damaged ones.
  std::string format;
  const leveldb::Status read = leveldb::ReadFileToString(&files, folder + "/FORMAT", &format);
  if (!read.ok() && !read.IsNotFound()) return Failure(to_error(read, "Cannot read the data folder's format", folder));
  if (parse_data_format(format).value_or(kDataFormat) < kDataFormatEncrypted) {
    if (auto done = write_durably(files, folder + "/FORMAT", data_format_text(kDataFormatEncrypted)); !done)
      return Failure(std::move(done.error()));
  }
  std::unique_ptr<DataKeys> keys(new DataKeys(files, folder, master));
  if (auto done = keys->rotate(); !done) return Failure(std::move(done.error()));
  return keys;
}

Result<void> DataKeys::read() {
  std::string text;
  if (const auto status = leveldb::ReadFileToString(&files_, path_of(folder_), &text); !status.ok())
    return Failure(to_error(status, "Cannot read the keys of the data folder", path_of(folder_)));
  std::istringstream lines(text);
  std::string line;
  std::string why;  // the first that does not open
  std::getline(lines, line);
  std::vector<uint32_t> unopened;
  for (uint32_t number = 0; lines >> number >> line;) {
    const std::string sealed = of_hex(line);
    auto opened = master_.open(sealed, place_of(number));
    if (!opened || opened->size() != sizeof(KeyBytes)) {
      if (why.empty() && !opened) why = opened.error();
      unopened.push_back(number);
      continue;
    }
    if (keys_.contains(number)) continue;
    std::memcpy(keys_[number].data(), opened->data(), opened->size());
    stored_.push_back(number);
    if (master_.is_current(sealed) && (stored_.size() == 1 || !sealed_with_.empty())) {
      sealed_with_ = master_.id();
    } else {
      sealed_with_.clear();
    }
  }
  const bool all = std::ranges::all_of(unopened, [this](uint32_t number) REQUIRES(mutex_) { return keys_.contains(number); });
  if (all && !stored_.empty()) return {};
  if (why.empty()) why = "the file is damaged";
  return Failure(Error{ErrorCode::kFormat,
                       "The data folder is encrypted, and its keys cannot be opened: " + why +
                           ". Check this file and the master key (--master-key, or else the folder's master.key)",
                       path_of(folder_)});
}

Result<void> DataKeys::write(const std::vector<uint32_t>& numbers, uint32_t current) {
  std::string text = std::string(kKeysFirstLine) + "\n";
  const std::string id = master_.id();
  for (const uint32_t number : numbers) {
    const KeyBytes& key = keys_.at(number);
    const std::string sealed = master_.seal({reinterpret_cast<const char*>(key.data()), key.size()}, place_of(number));
    const std::string line = std::to_string(number) + " " + model::hex_of(sealed) + "\n";
    text += line + line;
  }
  if (auto done = write_durably(files_, path_of(folder_), text); !done) return done;
  STATOR_ASSERT(numbers.back() == current, "the newest key is the last one");
  stored_ = numbers;
  sealed_with_ = id;
  return {};
}

uint32_t DataKeys::current() const {
  const os::MutexLock lock(mutex_);
  return stored_.back();
}

const KeyBytes* DataKeys::find(uint32_t number) const {
  const os::MutexLock lock(mutex_);
  const auto found = keys_.find(number);
  return found == keys_.end() ? nullptr : &found->second;
}

Result<void> DataKeys::rotate() {
  const os::MutexLock lock(mutex_);
  const uint32_t number = keys_.empty() ? 1 : keys_.rbegin()->first + 1;
  keys_[number] = os::random<KeyBytes>();
  std::vector<uint32_t> numbers = stored_;
  numbers.push_back(number);
  return write(numbers, number);
}

Result<void> DataKeys::keep_only(const std::vector<uint32_t>& numbers) {
  const os::MutexLock lock(mutex_);
  std::vector<uint32_t> kept = stored_;
  std::erase_if(kept, [&](uint32_t number) REQUIRES(mutex_) {
    return number != stored_.back() && std::ranges::find(numbers, number) == numbers.end();
  });
  if (kept == stored_) return {};
  return write(kept, kept.back());
}

Result<bool> DataKeys::repair_file() {
  const os::MutexLock lock(mutex_);
  DataKeys on_disk(files_, folder_, master_);
  const os::MutexLock reading(on_disk.mutex_);
  const auto is_intact = [&](uint32_t number)
                             REQUIRES(mutex_, on_disk.mutex_) { return on_disk.keys_.at(number) == keys_.at(number); };
  if (on_disk.read() && on_disk.stored_ == stored_ && std::ranges::all_of(stored_, is_intact)) return false;
  const std::string sealed_with = sealed_with_;
  if (auto done = write(stored_, stored_.back()); !done) return Failure(std::move(done.error()));
  sealed_with_ = sealed_with;  // a new master key still calls for a new data key
  return true;
}

bool DataKeys::is_resealed() const {
  const os::MutexLock lock(mutex_);
  return sealed_with_ == master_.id();
}

}  // namespace stator::storage
