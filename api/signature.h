// Signature Version 4, by which AWS services and what is like them know who sent a request (API: "Create a signed AWS API
// request"). Signs the requests of clients; a server that makes the same signature of a request that came knows that its sender
// has the key. The time is the caller's, so that this is pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/digest.h"

namespace stator::api {

struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;  // of temporary ones; goes along as the header x-amz-security-token
};

// What a signature is good for.
struct SigningScope {
  std::string time;  // "20150830T123600Z": also the header x-amz-date
  std::string region;
  std::string service;  // "dynamodb", "s3"
};

struct SignedRequest {
  std::string method;
  std::string path = "/";                                       // as in the request line
  std::vector<std::pair<std::string, std::string>> query = {};  // names and values, not encoded
  // Those that are signed, at least `host` and `x-amz-date`, in any order; a name once, in lower case.
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string payload_hash;  // sha256_hex() of the body, or "UNSIGNED-PAYLOAD"
  bool encodes_path = true;  // false for object stores, whose paths are signed as they are sent
};

inline constexpr std::string_view kSignatureAlgorithm = "AWS4-HMAC-SHA256";
inline constexpr std::string_view kScopeTerminator = "aws4_request";

std::string sha256_hex(std::string_view bytes);
std::string canonical_request(const SignedRequest& request);
// In hex.
// Of a day, a region and a service: worth keeping.
using SigningKey = model::Sha256;
SigningKey signing_key(std::string_view secret_key, const SigningScope& scope);
std::string signature_by(const SigningKey& key, const SigningScope& scope, std::string_view canonical);
std::string signature(std::string_view secret_key, const SigningScope& scope, const SignedRequest& request);
// The value of the header Authorization.
std::string authorization(const Credentials& credentials, const SigningScope& scope, const SignedRequest& request);
// In a time that tells nothing of where they differ.
bool is_same_signature(std::string_view one, std::string_view other);

}  // namespace stator::api
