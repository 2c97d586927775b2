// Buckets that are folders.
#include "archive/buckets.h"

#include <vector>

#include "archive/folder_store.h"
#include "storage/files/status.h"

namespace stator::archive {

Result<std::shared_ptr<ObjectStore>> FolderBuckets::open(const std::string& bucket) {
  const std::string folder = root_ + "/" + bucket;
  if (bucket.find('/') != std::string::npos || !is_inside(bucket))
    return Failure(storage::Error{storage::ErrorCode::kPermission, "The name of a bucket is the name of a folder", folder});
  std::vector<std::string> children;
  if (const auto status = files_->GetChildren(folder, &children); !status.ok()) {
    if (status.IsNotFound())
      return Failure(storage::Error{storage::ErrorCode::kNotFound,
                                    "The specified bucket does not exist: make its folder, or name another one", folder});
    return Failure(storage::to_error(status, "The bucket cannot be read", folder));
  }
  return std::shared_ptr<ObjectStore>(std::make_shared<FolderStore>(files_, folder, FolderStore::Names::kAny));
}

}  // namespace stator::archive
