// S3Store: objects in a bucket of a service that speaks S3: Amazon's, or a store of one's own. All keys begin with a prefix, so
// that others may use the bucket, too. Any thread; calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "archive/object_store.h"
#include "archive/s3_client.h"

namespace stator::archive {

// "s3://BUCKET/PREFIX".
struct S3Place {
  std::string bucket;
  std::string prefix = {};  // without '/' at its ends; may be empty
  bool operator==(const S3Place&) const = default;
};
inline constexpr std::string_view kS3Scheme = "s3://";
// Nothing where that is no such address, or no bucket may be called so.
std::optional<S3Place> parse_s3_place(std::string_view url);

class S3Store final : public ObjectStore {
 public:
  // Stores of several buckets may share a client.
  S3Store(std::shared_ptr<S3Client> client, S3Place place);

  Result<void> put(const std::string& name, std::string_view bytes) override;
  Result<std::string> put_for_etag(const std::string& name, std::string_view bytes) override;
  Result<std::string> get(const std::string& name) const override;
  Result<void> read(const std::string& name, const Take& take) const override;
  Result<std::vector<std::string>> list(const std::string& prefix) const override;
  Result<void> visit_names(const std::string& prefix, const NameVisitor& visit) const override;
  Result<void> remove(const std::string& name) override;
  void stop() override { client_->stop(); }
  void use_terms(const BucketTerms& terms) override { terms_ = terms; }

 private:
  // A request for an object, or for the bucket itself if `key` is empty.
  S3Request request_for(std::string_view operation, std::string_view method, std::string key) const;

  const std::shared_ptr<S3Client> client_;
  const std::string bucket_;
  const std::string prefix_;  // of all keys; empty or ends with '/'
  BucketTerms terms_;
};

}  // namespace stator::archive
