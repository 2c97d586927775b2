// Patterns of the API's model that the shapes do not check.
#include "api/operations/shared/bucket_location.h"

#include <algorithm>

#include "api/constraint_report.h"
#include "api/operations/shared/common.h"
#include "api/shapes/record_shapes.h"

namespace stator::api {
namespace {

bool is_bucket_name(std::string_view name) {
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); };
  return name.size() >= 2 && plain(name.front()) && plain(name.back()) &&
         std::ranges::all_of(name, [&](char c) { return plain(c) || c == '.' || c == '-' || c == '_'; });
}

bool is_account(std::string_view text) {
  return text.size() == 12 && text.find_first_not_of("0123456789") == std::string_view::npos;
}

Failure pattern_violated(const json::Value& body, const Shape& shape, std::string_view name, std::string_view path,
                         std::string_view pattern) {
  return validation_error(violation(shape, json::member(body, name), path,
                                    "Member must satisfy regular expression pattern: " + std::string(pattern)));
}

}  // namespace

Result<BucketLocation> read_bucket(const json::Value& body, std::string_view prefix_member, std::string_view path) {
  BucketLocation location;
  location.bucket = *read_text(body, "S3Bucket");
  location.prefix = read_text(body, prefix_member).value_or("");
  location.owner = read_text(body, "S3BucketOwner").value_or("");
  if (!is_bucket_name(location.bucket))
    return pattern_violated(body, shapes::kS3Bucket, "S3Bucket", std::string(path) + "s3Bucket",
                            "^[a-z0-9A-Z]+[\\.\\-\\w]*[a-z0-9A-Z]+$");
  if (!location.owner.empty() && !is_account(location.owner))
    return pattern_violated(body, shapes::kS3BucketOwner, "S3BucketOwner", std::string(path) + "s3BucketOwner", "[0-9]{12}");
  if (("/" + location.prefix + "/").find("/../") != std::string::npos)
    return invalid_parameters(std::string(prefix_member) + " leads out of its bucket: leave out \"..\"");
  return location;
}

Result<void> check_bucket_encryption(const json::Value& body) {
  const bool kms = read_text(body, "S3SseAlgorithm") == "KMS";
  if (!kms && read_text(body, "S3SseKmsKeyId"))
    return validation_error("Invalid Request: KMS Key Id is not supported for this encryption type");
  if (kms) return not_implemented_yet("S3SseAlgorithm KMS");
  return {};
}

Result<std::string> read_client_token(const json::Value& body) {
  std::string token(read_text(body, "ClientToken").value_or(""));
  if (token.find('$') != std::string::npos)
    return pattern_violated(body, shapes::kClientToken, "ClientToken", "clientToken", "^[^\\$]+$");
  return token;
}

}  // namespace stator::api
