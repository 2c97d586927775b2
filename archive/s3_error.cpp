// Codes of the API Reference, "Error responses", and what a user can do about them.
#include "archive/s3_error.h"

#include <algorithm>
#include <array>

#include "archive/xml_texts.h"
#include "model/outside_text.h"
#include "model/region.h"

namespace stator::archive {
namespace {

using storage::ErrorCode;

// Of Alibaba OSS, Tencent COS and Volcengine TOS.
constexpr std::array<std::string_view, 4> kPathStyleRefusals{"SecondLevelDomainForbidden", "PathStyleDomainForbidden",
                                                             "InvalidPathAccess"};

// These come with a status of 4xx, although the request is not wrong.
constexpr std::array<std::string_view, 10> kTemporaryS3Codes{
    "RequestTimeout",      "SlowDown",  "OperationAborted", "ConditionalRequestConflict", "Throttling",
    "ThrottlingException", "BadDigest", "IncompleteBody",   "KMS.ThrottlingException",    "RequestLimitExceeded"};

struct Remedy {
  std::array<std::string_view, 4> codes;  // the rest is empty
  std::string_view text;
  ErrorCode code = ErrorCode::kIo;
};
const std::array kRemedies{
    Remedy{{"NoSuchKey"}, "", ErrorCode::kNotFound},
    Remedy{{"NoSuchBucket"}, "create the bucket, or give the name of an existing one"},
    Remedy{{"InvalidBucketName"}, "give the name of an existing bucket", ErrorCode::kRejected},
    Remedy{{"AccessDenied", "AllAccessDisabled", "AccountProblem"},
           "let these credentials list the bucket, and read, write and delete its objects (s3:ListBucket, s3:GetObject, "
           "s3:PutObject, s3:DeleteObject), and check S3BucketOwner if the request gives one",
           ErrorCode::kPermission},
    Remedy{{"InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidSecurity"},
           "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the profile",
           ErrorCode::kPermission},
    Remedy{{"ExpiredToken", "InvalidToken", "TokenRefreshRequired"},
           "renew the temporary credentials; those of a profile are read again for each request"},
    Remedy{{"RequestTimeTooSkewed", "RequestExpired"}, "set this machine's clock"},
    Remedy{{"AuthorizationHeaderMalformed", "PermanentRedirect", "IllegalLocationConstraintException"},
           "set --s3-region to the bucket's region",
           ErrorCode::kRejected},
    Remedy{{"InsufficientStorage", "XMinioStorageFull", "QuotaExceeded", "XMinioAdminBucketQuotaExceeded"},
           "make room in the store",
           ErrorCode::kNoSpace},
    Remedy{{"PreconditionFailed"}, "it was replaced while it was read"},
    Remedy{
        kPathStyleRefusals,
        "the store needs the bucket in the host name: give --s3-endpoint a host name without the bucket, and use a bucket whose "
        "name has only lower-case letters, digits and '-'",
        ErrorCode::kRejected},
    Remedy{
        {"NotImplemented"}, "leave out S3SseAlgorithm if the store cannot encrypt, or use another store", ErrorCode::kRejected},
    Remedy{{"EntityTooLarge"}, "the object is too large for the store", ErrorCode::kRejected},
};

}  // namespace

bool asks_for_virtual_host(const S3Error& error) {
  return std::ranges::find(kPathStyleRefusals, error.code) != kPathStyleRefusals.end() && !error.code.empty();
}

S3Error read_s3_error(std::string_view operation, const net::HttpReply& reply) {
  constexpr int kTimeout = 408, kTooManyRequests = 429, kServerError = 500, kInsufficientStorage = 507;
  constexpr int kPreconditionFailed = 412, kRangeNotSatisfiable = 416;
  S3Error out{xml_text(reply.body, "Code"), {}, false};
  // Proxies and some stores send these statuses without a body.
  if (out.code.empty() && reply.status == kPreconditionFailed) out.code = "PreconditionFailed";
  if (out.code.empty() && reply.status == kRangeNotSatisfiable) out.code = "InvalidRange";
  storage::Error& error = out.error;
  // The store's message may repeat a key or a signed request, and this error is stored and returned to clients.
  const std::string type = model::error_type(out.code);
  error.what = "The object store failed " + std::string(operation) + ": " +
               (type.empty() ? "status " + std::to_string(reply.status) : type);
  const auto remedy = std::ranges::find_if(kRemedies, [&](const Remedy& one) {
    return !out.code.empty() && std::ranges::find(one.codes, out.code) != one.codes.end();
  });
  if (remedy != kRemedies.end()) {
    error.code = remedy->code;
    if (!remedy->text.empty()) error.what.append("; ").append(remedy->text);
    if (const std::string region = xml_text(reply.body, "Region"); model::is_region_name(region)) error.what += ", " + region;
  } else if (reply.status == kInsufficientStorage) {
    error.code = ErrorCode::kNoSpace;
    error.what += "; make room in the store";
  } else {
    out.may_pass = reply.status >= kServerError || reply.status == kTimeout || reply.status == kTooManyRequests ||
                   std::ranges::count(kTemporaryS3Codes, out.code) != 0;
    if (!out.may_pass && !out.code.empty()) error.code = ErrorCode::kRejected;
    // Whatever answers so is no object store.
    if (!out.may_pass && out.code.empty()) error.what += "; check that --s3-endpoint is the address of an S3-compatible service";
  }
  return out;
}

}  // namespace stator::archive
