// Buckets: where exports go and imports come from: stores by the name that requests call them by. A folder with a subfolder for
// each is one kind; a service that speaks S3 can be another. Any thread; calls block.
#pragma once

#include <memory>
#include <string>

#include "archive/object_store.h"
#include "storage/files/env.h"

namespace stator::archive {

class Buckets {
 public:
  virtual ~Buckets() = default;
  // kNotFound where there is no such bucket: its store is never made by writing to it.
  virtual Result<std::shared_ptr<ObjectStore>> open(const std::string& bucket) = 0;
  // As ObjectStore::stop(), for all stores that were or will be opened.
  virtual void stop() {}
};

class FolderBuckets final : public Buckets {
 public:
  // Buckets are the folders in `root`. In memory nobody could make one, so there each one exists.
  FolderBuckets(std::shared_ptr<storage::FileSystem> files, std::string root)
      : files_(std::move(files)), root_(std::move(root)) {}
  Result<std::shared_ptr<ObjectStore>> open(const std::string& bucket) override;

 private:
  const std::shared_ptr<storage::FileSystem> files_;
  const std::string root_;
};

}  // namespace stator::archive
