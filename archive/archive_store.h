// ArchiveStore: an object store as an archive. It tells an archive that is absent from an empty one by its label, and encrypts
// objects where the label says so. Any thread; calls block.
//
// An encrypted object is "stator-sealed\n" and its bytes as model/master_key.h seals them, bound to its name, under a data key.
// Data keys lie in keys/, sealed with a master key, two copies each. Their objects are never replaced, so nodes may make keys at
// the same time. Only the label and the keys are never encrypted.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "archive/manifest.h"
#include "model/master_key.h"
#include "os/mutex.h"

namespace stator::archive {

inline constexpr std::string_view kKeysFolder = "keys/";

// The object that lists the items which an import has refused.
inline std::string import_errors_name(std::string_view import_id) {
  return "imports/" + std::string(import_id) + "/errors.jsonl";
}

// MasterKeys::kKeyBytes from the system's random source.
std::string random_key_bytes();

class ArchiveStore final : public ObjectStore {
 public:
  // `address`: as --archive has it. `master`: null where there is no master key.
  ArchiveStore(std::shared_ptr<ObjectStore> objects, std::string address, std::shared_ptr<const model::MasterKeys> master)
      : objects_(std::move(objects)), address_(std::move(address)), master_(std::move(master)) {}

  const std::string& address() const { return address_; }
  bool is_bucket() const { return address_.starts_with("s3://"); }
  // Nothing where there is none: the archive is new, of format 1, or absent.
  Result<std::optional<Label>> label() const;
  Result<void> write_label(const Label& label);
  // Whether it has objects of any backup or table.
  Result<bool> has_data() const;
  // From now on nothing is written without the label, and nothing is reported as not there: the error is absent().
  void require_label() { label_required_ = true; }
  Failure absent() const;
  // While `wanted` returns true, a write first turns on encryption in the label. Call it before any thread writes.
  void encrypt_when(std::function<bool()> wanted) { encryption_wanted_ = std::move(wanted); }
  bool must_encrypt() const { return encryption_wanted_ && encryption_wanted_(); }

  // Whether the master key has changed since seal_keys() last succeeded. Does not block.
  bool has_new_master_key() const { return master_ && std::hash<std::string>()(master_->id()) != sealed_with_; }
  // Seals all data keys that the master key opens with its current version, and returns their number.
  Result<size_t> seal_keys();
  // For each data key, the master keys that have sealed an intact copy of it.
  Result<std::map<std::string, std::vector<std::string>>> master_key_ids() const;

  Result<void> put(const std::string& name, std::string_view bytes) override;
  // Like put(), but in one request: it relies on the label and the key that the last put() has found.
  Result<void> put_unchecked(const std::string& name, std::string_view bytes);
  // kPermission where the master key does not open it.
  Result<std::string> get(const std::string& name) const override;
  // Leaves out the empty objects with which consoles and copying tools mark folders.
  Result<std::vector<std::string>> list(const std::string& prefix) const override;
  Result<void> remove(const std::string& name) override;
  Result<void> remove_unfinished(const std::string& prefix, const NameFilter& chosen) override {
    return objects_->remove_unfinished(prefix, chosen);
  }
  void stop() override { objects_->stop(); }

 private:
  struct DataKey {
    std::string bytes;
    std::string origin;
    int current_copies = 0;  // that are sealed with the current master key
  };
  using DataKeys = std::map<std::string, DataKey>;  // by id

  Result<void> check_present() const;
  // Those that the master key opens. `locked`: why each of the others does not open.
  Result<DataKeys> read_keys(std::map<std::string, std::string>& locked) const;
  // Stores the copies that are missing under the current master key.
  Result<void> write_keys(const DataKeys& keys);
  Result<model::MasterKeys> key_for_reading(const std::string& id, const std::string& name) const;
  Result<model::MasterKeys> key_for_writing();

  const std::shared_ptr<ObjectStore> objects_;
  const std::string address_;
  const std::shared_ptr<const model::MasterKeys> master_;
  std::function<bool()> encryption_wanted_;
  std::atomic<bool> label_required_{false};
  std::atomic<bool> found_encrypted_{false};  // by the last put()
  std::atomic<size_t> sealed_with_{0};        // a hash of the master key's id
  mutable os::Mutex mutex_;
  mutable DataKeys keys_ GUARDED_BY(mutex_);
  std::string writing_id_ GUARDED_BY(mutex_);  // of the key for new objects
};

}  // namespace stator::archive
