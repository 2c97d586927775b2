// ObjectStore: where backups go: named objects that are written whole, and listed by the beginning of their names. A
// folder that all nodes can reach is one (folder_store.h), a bucket of a service that speaks S3 another (s3_store.h): nothing
// here needs more than PutObject, GetObject, ListObjectsV2 and DeleteObject. Any thread; calls block.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "storage/files/error.h"

namespace stator::archive {

template <class T>
using Result = storage::Result<T>;
using Failure = storage::Failure;

class DiskBudget;

// What a request asks of the bucket that it names. An empty field asks nothing.
struct BucketTerms {
  std::string owner = {};       // the account that has to own the bucket
  std::string encryption = {};  // how the store has to encrypt new objects, as "AES256"
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;
  // Once this returns the object survives a power loss; where it fails there is none, or the one before. Names in an archive are
  // of letters, digits, '-', '.' and '/'; the part behind the last '/' has a '.', and no other part has.
  virtual Result<void> put(const std::string& name, std::string_view bytes) = 0;
  // The same, and returns the ETag that the store gave the object, without quotes. Empty if the store has no ETags.
  virtual Result<std::string> put_for_etag(const std::string& name, std::string_view bytes) {
    const auto done = put(name, bytes);
    return done ? Result<std::string>(std::string()) : Failure(done.error());
  }
  // kNotFound where there is none.
  virtual Result<std::string> get(const std::string& name) const = 0;
  // The same in pieces, in order, so that an object of any size takes little memory. Ends where `take` fails.
  using Take = std::function<Result<void>(std::string_view piece)>;
  virtual Result<void> read(const std::string& name, const Take& take) const {
    const auto bytes = get(name);
    return bytes ? take(*bytes) : Failure(bytes.error());
  }
  // All whose names begin with `prefix`, in order. Empty where there are none.
  virtual Result<std::vector<std::string>> list(const std::string& prefix) const = 0;
  // The same names without holding them all: in any order, and some perhaps twice. Stops when `visit` returns false.
  using NameVisitor = std::function<bool(const std::string& name)>;
  virtual Result<void> visit_names(const std::string& prefix, const NameVisitor& visit) const;
  // One that is not there is no error.
  virtual Result<void> remove(const std::string& name) = 0;
  // Deletes what interrupted calls of put() have left of objects whose names begin with `prefix` and are `chosen`.
  using NameFilter = std::function<bool(const std::string& name)>;
  virtual Result<void> remove_unfinished(const std::string& /*prefix*/, const NameFilter& /*chosen*/) { return {}; }
  // The process ends: calls that wait for somebody else fail soon, and so do all that come.
  virtual void stop() {}
  // A store that writes files takes their room from `budget`. Call it before any thread writes.
  virtual void use_budget(const std::shared_ptr<DiskBudget>& /*budget*/) {}
  // A service that speaks S3 is sent `terms` with each request, and enforces them. Call it before any thread uses the store.
  virtual void use_terms(const BucketTerms& /*terms*/) {}

 protected:
  // Implements list() for a store that overrides visit_names().
  Result<std::vector<std::string>> list_by_visiting(const std::string& prefix) const;
};

// Whether a request failed without showing anything about the object, which may well be intact.
inline bool is_store_failure(const storage::Error& error) {
  return error.code == storage::ErrorCode::kIo || error.code == storage::ErrorCode::kRejected;
}

// Deletes all whose names begin with `prefix`.
Result<void> remove_all(ObjectStore& store, const std::string& prefix);

}  // namespace stator::archive
