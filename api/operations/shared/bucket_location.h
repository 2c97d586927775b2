// Where exports go and imports come from, as requests say it. Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/error.h"
#include "api/json.h"

namespace stator::api {

struct BucketLocation {
  std::string bucket;
  std::string prefix;     // of keys, wherever it ends
  std::string owner;      // the bucket's, as the request has it
  std::string requester;  // requester.h
};
// `body` has S3Bucket, S3BucketOwner and `prefix_member`, and is at `path` of the request: empty, or with a dot at its end.
Result<BucketLocation> read_bucket(const json::Value& body, std::string_view prefix_member, std::string_view path);

// Refuses the values of S3SseAlgorithm and S3SseKmsKeyId with which no object can be written.
Result<void> check_bucket_encryption(const json::Value& body);

// ClientToken; empty: none.
Result<std::string> read_client_token(const json::Value& body);

}  // namespace stator::api
