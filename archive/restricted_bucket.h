// The part of a bucket that one export, import or bulk put may use. The server reaches buckets with its own credentials, so it
// decides here, for each object, what the store would decide for the user. Any thread; calls block.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "archive/buckets.h"
#include "archive/object_store.h"

namespace stator::archive {

struct Transfer {
  enum class Direction : uint8_t {
    kExport,
    kImport,
    kBulkInput,
    kBulkOutput,
    kBulkPut,  // what a bulk put does to its table, like the next; there is no bucket
    kBulkPutAndRead,
  };
  Direction direction = Direction::kExport;
  std::string table, bucket;
  std::string requester;  // api/operations/shared/requester.h
  BucketTerms terms = {};
};

// An empty function allows everything.
struct BucketRules {
  // Whether the key is part of the archive or of the data folder. No user reaches those, whatever the policies say.
  std::function<bool(const std::string& bucket, const std::string& key)> reserved;
  // kPermission where the requester lacks the right; another error where that cannot be decided now.
  std::function<Result<void>(const Transfer& transfer, const std::string& key)> authorize;
  // Whether the object looks like a file of settings. That is a guess, so it stays in listings, and reading it fails by name.
  std::function<bool(const std::string& bucket, const std::string& key)> looks_secret = {};
  std::shared_ptr<DiskBudget> disk = nullptr;  // for buckets that are folders
};

// Checks the right to the key as it is written, and as a store may resolve it.
Result<void> authorize_object(const BucketRules& rules, const Transfer& transfer, const std::string& key);

// Reserved objects are left out of listings. Reading one, or writing there, fails with kPermission.
Result<std::shared_ptr<ObjectStore>> open_restricted(Buckets& buckets, BucketRules rules, Transfer transfer);

}  // namespace stator::archive
