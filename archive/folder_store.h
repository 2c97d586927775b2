// FolderStore: objects as files below a folder. Several nodes may write into one folder.
#pragma once

#include <atomic>
#include <string>

#include "archive/object_store.h"
#include "storage/files/env.h"

namespace stator::archive {

class FolderStore final : public ObjectStore {
 public:
  enum class Names : uint8_t {
    kOfArchive,  // as object_store.h says: what is a folder shows in its name
    kAny,        // of buckets; but none that would leave the folder, and none below another object
  };
  // The folder is made with the first object.
  FolderStore(std::shared_ptr<storage::FileSystem> files, std::string folder, Names names = Names::kOfArchive);

  Result<void> put(const std::string& name, std::string_view bytes) override;
  Result<std::string> get(const std::string& name) const override;
  Result<void> read(const std::string& name, const Take& take) const override;
  Result<std::vector<std::string>> list(const std::string& prefix) const override;
  Result<void> visit_names(const std::string& prefix, const NameVisitor& visit) const override;
  Result<void> remove(const std::string& name) override;
  Result<void> remove_unfinished(const std::string& prefix, const NameFilter& chosen) override;
  void use_budget(const std::shared_ptr<DiskBudget>& budget) override { budget_ = budget; }

 private:
  Failure failed(const leveldb::Status& status, std::string_view what, const std::string& path) const;
  Result<std::string> path_of(const std::string& name) const;
  Result<bool> is_object(const std::string& name) const;
  Result<void> make_folder(const std::string& path);
  Result<bool> find(const std::string& prefix, const NameVisitor& visit, bool is_subfolder = false) const;

  const std::shared_ptr<storage::FileSystem> files_;
  const std::string folder_;
  const Names names_;
  const std::string writer_;            // in the names of files that are being written: two nodes never write the same one
  std::shared_ptr<DiskBudget> budget_;  // may be null
  std::atomic<uint64_t> written_{0};
};

// Whether a name, taken as a path, stays in its folder and names one thing only: no part is empty, "." or "..".
bool is_inside(std::string_view name);

}  // namespace stator::archive
