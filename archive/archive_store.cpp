// The label and the keys of an archive.
#include "archive/archive_store.h"

#include <algorithm>

#include "archive/catalog.h"
#include "model/digest.h"
#include "os/random.h"

namespace stator::archive {
namespace {

constexpr std::string_view kSealedMagic = "stator-sealed\n";
constexpr size_t kKeyIdBytes = 8;  // behind the first byte of what is sealed
constexpr int kKeyCopies = 2;

std::string key_place(const std::string& id) { return "archive key " + id; }
std::string key_name(const std::string& id, const std::string& master, int copy) {
  return std::string(kKeysFolder) + id + "-" + master + "-" + std::to_string(copy) + ".json";
}

Failure archive_locked(const std::string& why, const std::string& address) {
  return Failure(storage::Error{storage::ErrorCode::kPermission, "The archive is encrypted: " + why, address});
}
constexpr std::string_view kGiveMasterKey = "give the master key of the cluster that wrote it with --master-key";

Result<std::vector<std::string>> list_without_markers(const ObjectStore& store, const std::string& prefix) {
  auto names = store.list(prefix);
  if (names) std::erase_if(*names, [](const std::string& name) { return name.ends_with('/') || name.ends_with("_$folder$"); });
  return names;
}

}  // namespace

std::string random_key_bytes() { return os::random_bytes(model::MasterKeys::kKeyBytes); }

Result<std::optional<Label>> ArchiveStore::label() const {
  auto label = find_manifest<Label>(*objects_, std::string(kLabelName));
  // Not kCorruption: backups are sound all the same, and their jobs are repeated.
  if (!label && label.error().code == storage::ErrorCode::kCorruption)
    return Failure(storage::Error{
        storage::ErrorCode::kIo,
        "The archive's label " + std::string(kLabelName) + " is damaged: `stator backup init ARCHIVE` writes it again",
        address_});
  return label;
}

// Encryption is never turned off. If the label that said so is lost, the keys still show it.
Result<void> ArchiveStore::write_label(const Label& label) {
  const auto keys = list_without_markers(*objects_, std::string(kKeysFolder));
  if (!keys) return Failure(keys.error());
  Label written = label;
  written.encrypted = label.encrypted || !keys->empty();
  return objects_->put(std::string(kLabelName), encode_manifest(written));
}

Result<bool> ArchiveStore::has_data() const {
  for (const char* prefix : {"backups/", "tables/"}) {
    const auto names = list_without_markers(*objects_, prefix);
    if (!names) return Failure(names.error());
    if (!names->empty()) return true;
  }
  return false;
}

Failure ArchiveStore::absent() const {
  return Failure(storage::Error{storage::ErrorCode::kIo,
                                "The archive is unreachable: its label " + std::string(kLabelName) +
                                    " is not there. Mount it or move it back; if it is lost for good, `stator backup init "
                                    "ARCHIVE` starts a new one in its place",
                                address_});
}

Result<void> ArchiveStore::check_present() const {
  if (!label_required_) return {};
  const auto bytes = objects_->get(std::string(kLabelName));
  if (bytes) return {};
  return bytes.error().code == storage::ErrorCode::kNotFound ? absent() : Failure(bytes.error());
}

Result<void> ArchiveStore::put(const std::string& name, std::string_view bytes) {
  const auto found = label();
  if (!found) return Failure(found.error());
  if (!*found && label_required_) return absent();
  Label current = found->value_or(Label{});
  if (!current.encrypted && must_encrypt()) {
    current.encrypted = true;
    if (auto written = write_label(current); !written) return written;
  }
  found_encrypted_ = current.encrypted;
  if (!current.encrypted) return objects_->put(name, bytes);
  const auto key = key_for_writing();
  if (!key) return Failure(key.error());
  return objects_->put(name, std::string(kSealedMagic) + key->seal(bytes, name));
}

Result<void> ArchiveStore::put_unchecked(const std::string& name, std::string_view bytes) {
  if (!found_encrypted_) return must_encrypt() ? put(name, bytes) : objects_->put(name, bytes);
  std::optional<model::MasterKeys> key;
  {
    const os::MutexLock lock(mutex_);
    if (!writing_id_.empty() && keys_[writing_id_].origin == master_->id())
      key = model::MasterKeys::of_bytes(keys_[writing_id_].bytes);
  }
  return key ? objects_->put(name, std::string(kSealedMagic) + key->seal(bytes, name)) : put(name, bytes);
}

Result<std::string> ArchiveStore::get(const std::string& name) const {
  auto bytes = objects_->get(name);
  if (!bytes && bytes.error().code == storage::ErrorCode::kNotFound) {
    if (auto present = check_present(); !present) return Failure(present.error());
  }
  if (!bytes || !bytes->starts_with(kSealedMagic)) return bytes;
  const std::string_view sealed = std::string_view(*bytes).substr(kSealedMagic.size());
  if (sealed.size() <= kKeyIdBytes) return damaged_object(name, "its end is missing");
  const auto key = key_for_reading(model::hex_of(sealed.substr(1, kKeyIdBytes)), name);
  if (!key) return Failure(key.error());
  auto clear = key->open(sealed, name);
  if (!clear) return damaged_object(name, "it cannot be decrypted");
  return std::move(*clear);
}

// A place that has just been unmounted lists nothing and deletes nothing, without an error.
Result<std::vector<std::string>> ArchiveStore::list(const std::string& prefix) const {
  if (auto present = check_present(); !present) return Failure(present.error());
  auto names = list_without_markers(*objects_, prefix);
  if (auto present = names && names->empty() ? check_present() : Result<void>(); !present) return Failure(present.error());
  return names;
}

Result<void> ArchiveStore::remove(const std::string& name) {
  const auto removed = objects_->remove(name);
  return removed ? check_present() : removed;
}

Result<ArchiveStore::DataKeys> ArchiveStore::read_keys(std::map<std::string, std::string>& locked) const {
  const auto names = list(std::string(kKeysFolder));
  if (!names) return Failure(names.error());
  DataKeys keys;
  for (const std::string& name : *names) {
    const auto stored = read_manifest<SealedKey>(*objects_, {name});
    if (!stored && stored.error().code == storage::ErrorCode::kCorruption) continue;  // there is another copy
    if (!stored) return Failure(stored.error());
    const std::string id = name.substr(kKeysFolder.size(), 2 * kKeyIdBytes);
    auto bytes = master_->open(stored->sealed, key_place(id));
    if (!bytes) locked[id] = bytes.error();
    if (!bytes || bytes->size() != model::MasterKeys::kKeyBytes) continue;
    DataKey& key = keys[id];
    key.bytes = std::move(*bytes);
    key.origin = stored->origin;
    if (master_->is_current(stored->sealed)) ++key.current_copies;
  }
  return keys;
}

Result<void> ArchiveStore::write_keys(const DataKeys& keys) {
  for (const auto& [id, key] : keys) {
    if (key.current_copies >= kKeyCopies) continue;
    const SealedKey sealed{key.origin, master_->seal(key.bytes, key_place(id))};
    for (int copy = 1; copy <= kKeyCopies; ++copy) {
      if (auto put = objects_->put(key_name(id, master_->id(), copy), encode_manifest(sealed)); !put) return put;
    }
  }
  return {};
}

Result<size_t> ArchiveStore::seal_keys() {
  const os::MutexLock lock(mutex_);
  const std::string master = master_->id();
  std::map<std::string, std::string> locked;
  const auto keys = read_keys(locked);
  if (!keys) return Failure(keys.error());
  if (auto written = write_keys(*keys); !written) return Failure(written.error());
  // A restart is not validated as a reload is. A key that was removed too early must show now, not when a backup is needed.
  for (const auto& [id, why] : locked) {
    if (keys->contains(id)) continue;
    return archive_locked("its key " + id + " cannot be opened, so some backups may be unreadable: " + why, address_);
  }
  sealed_with_ = std::hash<std::string>()(master);
  return keys->size();
}

Result<std::map<std::string, std::vector<std::string>>> ArchiveStore::master_key_ids() const {
  const auto names = list(std::string(kKeysFolder));
  if (!names) return Failure(names.error());
  std::map<std::string, std::vector<std::string>> ids;
  for (const std::string& name : *names) {
    const auto stored = read_manifest<SealedKey>(*objects_, {name});
    if (!stored && stored.error().code != storage::ErrorCode::kCorruption) return Failure(stored.error());
    if (stored) ids[name.substr(kKeysFolder.size(), 2 * kKeyIdBytes)].push_back(model::MasterKeys::id_of(stored->sealed));
  }
  return ids;
}

Result<model::MasterKeys> ArchiveStore::key_for_reading(const std::string& id, const std::string& name) const {
  if (!master_) return archive_locked(std::string(kGiveMasterKey), address_);
  const os::MutexLock lock(mutex_);
  if (!keys_.contains(id)) {
    std::map<std::string, std::string> locked;
    auto keys = read_keys(locked);
    if (!keys) return Failure(keys.error());
    keys_.merge(*keys);
    if (!keys_.contains(id) && locked.contains(id))
      return archive_locked(std::string(kGiveMasterKey) + "; " + locked[id], address_);
    if (!keys_.contains(id)) return damaged_object(name, "its key " + id + " is not in " + std::string(kKeysFolder));
  }
  return model::MasterKeys::of_bytes(keys_[id].bytes);
}

// After a change of the master key, all data keys are sealed with the new one, and new objects get a data key that the old one
// never sealed.
Result<model::MasterKeys> ArchiveStore::key_for_writing() {
  if (!master_) return archive_locked(std::string(kGiveMasterKey), address_);
  const os::MutexLock lock(mutex_);
  const std::string master = master_->id();
  if (!writing_id_.empty()) {
    // The archive may have been replaced by a new one since: no object is written whose key is not beside it.
    const auto stored = objects_->get(key_name(writing_id_, master, 1));
    if (stored && keys_[writing_id_].origin == master) return model::MasterKeys::of_bytes(keys_[writing_id_].bytes);
    if (!stored && stored.error().code != storage::ErrorCode::kNotFound) return Failure(stored.error());
  }
  std::map<std::string, std::string> locked;
  auto keys = read_keys(locked);
  if (!keys) return Failure(keys.error());
  auto own = std::ranges::find_if(*keys, [&](const auto& key) { return key.second.origin == master; });
  if (own == keys->end()) {
    const std::string bytes = random_key_bytes();
    own = keys->emplace(model::MasterKeys::of_bytes(bytes).id(), DataKey{bytes, master, 0}).first;
  }
  if (auto written = write_keys(*keys); !written) return Failure(written.error());
  writing_id_ = own->first;
  keys_.merge(*keys);
  return model::MasterKeys::of_bytes(keys_[writing_id_].bytes);
}

}  // namespace stator::archive
