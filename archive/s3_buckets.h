// S3Buckets: the buckets of a service that speaks S3. Any thread; calls block.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "archive/buckets.h"
#include "archive/s3_client.h"

namespace stator::archive {

class S3Buckets final : public Buckets {
 public:
  explicit S3Buckets(S3Service service) : client_(std::make_shared<S3Client>(std::move(service))) {}

  Result<std::shared_ptr<ObjectStore>> open(const std::string& bucket) override;
  void stop() override { client_->stop(); }

 private:
  const std::shared_ptr<S3Client> client_;  // of all stores that were opened
};

}  // namespace stator::archive
