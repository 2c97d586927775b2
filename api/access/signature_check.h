// Who sent a request: what its signature (Version 4) claims, and whether the claim is true. It stands in the header
// Authorization, or in the query of a presigned address. Mistakes are told in the service's order, in its words; those about the
// key are the caller's (net/gateway/access_guard.h), since only it knows the keys. Pure: the time is the caller's.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "api/error.h"
#include "api/signature.h"

namespace stator::access {

using HeaderView = std::pair<std::string_view, std::string_view>;
using QueryPairs = std::vector<std::pair<std::string, std::string>>;

// As it came. Views that must stay for as long as it is looked at.
struct ReceivedRequest {
  std::string_view method;
  std::string_view target;              // path and query
  std::span<const HeaderView> headers;  // names in any case, and perhaps repeated
  std::string_view body;                // not unpacked
};

struct SignatureClaim {
  std::string access_key;
  std::string session_token;  // empty: none
  api::SigningScope scope;
  std::string signed_headers;  // "host;x-amz-date"
  std::string signature;
  bool presigned = false;
};

// ExpiredTokenException: never stored, nor sent to other nodes.
inline constexpr api::ErrorCode kExpiredToken{60};

// How far a request's time may be from ours.
inline constexpr int64_t kClockSkewSeconds = 15 * 60;
inline constexpr int64_t kPresignedSecondsMax = 7 * 24 * 3600;

// `service`: which one was called: "dynamodb", "sts". `now`: seconds since 1970.
api::Result<SignatureClaim> read_signature(const ReceivedRequest& request, std::string_view service, int64_t now);
// `key`: signing_key() of the claimed key's secret and the claim's scope.
bool is_signed_with(const api::SigningKey& key, const SignatureClaim& claim, const ReceivedRequest& request);

// What an unknown key, a wrong token and a wrong signature are answered with.
api::Failure unknown_access_key();
api::Failure invalid_session_token();
api::Failure expired_session_token();
api::Failure signature_mismatch();

// Names and values of "a=1&b=%20", decoded.
QueryPairs read_query(std::string_view query);

}  // namespace stator::access
