// The header's parts and the query's are read into one claim, which is then checked the same way. Texts: measured at the service,
// and dynalite's tests, which run against it too.
#include "api/access/signature_check.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "api/access/policy/timestamps.h"
#include "api/json.h"
#include "api/percent_encoding.h"
#include "model/digest.h"
#include "model/text.h"

namespace stator::access {
namespace {

api::Failure refused(api::ErrorCode code, std::string message) {
  return api::Failure(api::Error{code, std::move(message), nullptr, 0});
}
api::Failure incomplete(std::string message) { return refused(api::ErrorCode::kIncompleteSignature, std::move(message)); }
api::Failure invalid(std::string message) { return refused(api::ErrorCode::kInvalidSignature, std::move(message)); }

bool is_separator(char c) { return c == ',' || c == ' ' || c == '\t'; }

// Up to the first separator.
std::string_view first_part(std::string_view text) { return {text.begin(), std::ranges::find_if(text, is_separator)}; }

// The first of the name; nullopt: there is none.
std::optional<std::string_view> header(const ReceivedRequest& request, std::string_view name) {
  for (const auto& [given, value] : request.headers) {
    if (model::equals_ignoring_case(given, name)) return model::trimmed(value);
  }
  return std::nullopt;
}

const std::string* parameter(const QueryPairs& query, std::string_view name) {
  const auto found = std::ranges::find(query, name, &QueryPairs::value_type::first);
  return found == query.end() ? nullptr : &found->second;
}

std::string_view query_of(std::string_view target) {
  const size_t question = target.find('?');
  return question == std::string_view::npos ? std::string_view() : target.substr(question + 1);
}

// What both forms say, before it is taken apart.
struct Parts {
  std::string_view algorithm, credential, signature, signed_headers, date;
};

std::string digest_of(std::string_view header) { return api::json::base64(model::view_of(model::sha256({header}))); }

std::string about_header(std::string_view authorization) {
  return "(Hashed with SHA-256 and encoded with Base64) Authorization=" + digest_of(authorization);
}

api::Result<Parts> read_header(const ReceivedRequest& request, std::string_view authorization) {
  Parts parts;
  parts.algorithm = first_part(authorization);
  if (!authorization.starts_with("AWS4-")) {
    if (model::equals_ignoring_case(authorization.substr(0, 5), "aws4-"))
      return incomplete("Algorithm must start with 'AWS4-'; got '" + std::string(parts.algorithm) + "'");
    if (authorization.starts_with("Bearer ")) return unknown_access_key();
    return refused(api::ErrorCode::kMissingAuthenticationToken, "Missing Authentication Token");
  }
  for (std::string_view rest = authorization.substr(parts.algorithm.size()); !rest.empty();) {
    if (is_separator(rest.front())) {
      rest.remove_prefix(1);
      continue;
    }
    const std::string_view pair = first_part(rest);
    rest.remove_prefix(pair.size());
    const size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string_view::npos) {
      return incomplete(std::string("Invalid key=value pair (missing ") + (equals == 0 ? "key" : "equal-sign") +
                        ") in Authorization header (hashed with SHA-256 and encoded with Base64): '" + digest_of(authorization) +
                        "'.");
    }
    const std::string_view name = pair.substr(0, equals), value = pair.substr(equals + 1);
    if (name == "Credential") parts.credential = value;
    if (name == "Signature") parts.signature = value;
    if (name == "SignedHeaders") parts.signed_headers = value;
  }
  parts.date = header(request, "x-amz-date").value_or(header(request, "date").value_or(std::string_view()));
  std::string missing;
  for (const auto& [name, value] : {std::pair("Credential", parts.credential), std::pair("Signature", parts.signature),
                                    std::pair("SignedHeaders", parts.signed_headers)}) {
    if (value.empty()) missing += std::string("Authorization header requires '") + name + "' parameter. ";
  }
  if (parts.date.empty()) missing += "Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header. ";
  if (!missing.empty()) return incomplete(missing + about_header(authorization));
  return parts;
}

api::Result<Parts> read_presigned(const QueryPairs& query) {
  Parts parts;
  std::string missing;
  for (const auto& [name, value] :
       {std::pair("X-Amz-Algorithm", &parts.algorithm), std::pair("X-Amz-Credential", &parts.credential),
        std::pair("X-Amz-Signature", &parts.signature), std::pair("X-Amz-SignedHeaders", &parts.signed_headers),
        std::pair("X-Amz-Date", &parts.date)}) {
    const std::string* given = parameter(query, name);
    if (given != nullptr) *value = *given;
    if (value->empty()) missing += std::string("AWS query-string parameters must include '") + name + "'. ";
  }
  if (!missing.empty()) return incomplete(missing + "Re-examine the query-string parameters.");
  return parts;
}

// The date as it is signed: mostly as it was sent.
std::string basic_time(std::string_view date, int64_t time) {
  constexpr std::string_view kForm = "20150830T123600Z";
  const bool basic = date.size() == kForm.size() && date[8] == 'T' && date.back() == 'Z';
  return basic ? std::string(date) : policy::basic_time(time);
}

api::Result<SignatureClaim> claim_of(const Parts& parts, double& time) {
  if (parts.algorithm != api::kSignatureAlgorithm)
    return incomplete("Unsupported AWS 'algorithm': '" + std::string(parts.algorithm) + "'. ");
  std::array<std::string_view, 5> scope;  // key, date, region, service, terminator
  std::string_view rest = parts.credential;
  const auto slashes = static_cast<size_t>(std::ranges::count(rest, '/'));
  if (slashes != scope.size() - 1) {
    return incomplete("Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term, got '" +
                      std::string(rest) + "'");
  }
  for (std::string_view& part : scope) {
    part = rest.substr(0, rest.find('/'));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  }
  const auto read = policy::read_iso_time(parts.date);
  if (!read) {
    return incomplete("Date must be in ISO-8601 'basic format'. Got '" + std::string(parts.date) +
                      "'. See http://en.wikipedia.org/wiki/ISO_8601");
  }
  time = *read;
  SignatureClaim claim;
  claim.access_key = scope[0];
  claim.scope = {basic_time(parts.date, static_cast<int64_t>(time)), std::string(scope[2]), std::string(scope[3])};
  claim.signed_headers = parts.signed_headers;
  claim.signature = parts.signature;
  return claim;
}

bool names(std::string_view signed_headers, std::string_view name) {
  while (!signed_headers.empty()) {
    const std::string_view one = signed_headers.substr(0, signed_headers.find(';'));
    if (one == name) return true;
    signed_headers.remove_prefix(std::min(one.size() + 1, signed_headers.size()));
  }
  return false;
}

bool is_region(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
  });
}

// `credential`: as it was given.
api::Result<void> check_scope(const SignatureClaim& claim, std::string_view credential, std::string_view date,
                              std::string_view service) {
  std::string wrong;
  if (!is_region(claim.scope.region)) wrong += "Credential should be scoped to a valid region. ";
  if (claim.scope.service != service) wrong += "Credential should be scoped to correct service: '" + std::string(service) + "'. ";
  const std::string_view terminator = credential.substr(credential.rfind('/') + 1);
  if (terminator != api::kScopeTerminator)
    wrong += "Credential should be scoped with a valid terminator: 'aws4_request', not '" + std::string(terminator) + "'. ";
  const std::string_view after_key = credential.substr(credential.find('/') + 1);
  if (after_key.substr(0, after_key.find('/')) != date)
    wrong += "Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date from HTTP. ";
  if (!wrong.empty()) return invalid(std::move(wrong));
  return {};
}

std::string span_of(int64_t seconds) {
  return seconds % 60 == 0 ? std::to_string(seconds / 60) + " min.)" : std::to_string(seconds) + " sec.)";
}

// `valid`: for how long after its time the request may come.
api::Result<void> check_time(int64_t time, int64_t now, int64_t valid) {
  if (time + valid < now) {
    return invalid("Signature expired: " + policy::basic_time(time) + " is now earlier than " + policy::basic_time(now - valid) +
                   " (" + policy::basic_time(now) + " - " + span_of(valid));
  }
  if (time > now + kClockSkewSeconds) {
    return invalid("Signature not yet current: " + policy::basic_time(time) + " is still later than " +
                   policy::basic_time(now + kClockSkewSeconds) + " (" + policy::basic_time(now) + " + " +
                   span_of(kClockSkewSeconds));
  }
  return {};
}

}  // namespace

QueryPairs read_query(std::string_view query) {
  QueryPairs out;
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    if (pair.empty()) continue;
    const size_t equals = std::min(pair.find('='), pair.size());
    out.emplace_back(api::percent_decoded(pair.substr(0, equals)),
                     api::percent_decoded(pair.substr(std::min(equals + 1, pair.size()))));
  }
  return out;
}

api::Result<SignatureClaim> read_signature(const ReceivedRequest& request, std::string_view service, int64_t now) {
  const auto authorization = header(request, "authorization");
  const std::string_view query_text = query_of(request.target);
  const QueryPairs query = query_text.empty() ? QueryPairs() : read_query(query_text);
  const bool presigned = std::ranges::any_of(query, [](const auto& pair) {
    return pair.first == "X-Amz-Algorithm" || pair.first == "X-Amz-Credential" || pair.first == "X-Amz-Signature";
  });
  if (authorization && presigned)
    return invalid("Found both 'X-Amz-Algorithm' as a query-string param and 'Authorization' as HTTP header.");
  if (!authorization && !presigned)
    return refused(api::ErrorCode::kMissingAuthenticationToken, "Request is missing Authentication Token");
  const auto parts = presigned ? read_presigned(query) : read_header(request, *authorization);
  if (!parts) return api::Failure(parts.error());
  double time = 0;
  auto claim = claim_of(*parts, time);
  if (!claim) return claim;
  claim->presigned = presigned;
  if (!names(claim->signed_headers, "host")) return invalid("'Host' must be a 'SignedHeader' in the AWS Authorization.");
  // It says what is done: whoever sees a request could make another of it.
  if (header(request, "x-amz-target") && !names(claim->signed_headers, "x-amz-target"))
    return invalid("'X-Amz-Target' must be a 'SignedHeader' in the AWS Authorization.");
  const auto sent = static_cast<int64_t>(time);
  const std::string_view date = std::string_view(claim->scope.time).substr(0, 8);
  if (auto right = check_scope(*claim, parts->credential, date, service); !right) return api::Failure(right.error());
  int64_t valid = kClockSkewSeconds;
  if (presigned) {
    if (const std::string* expires = parameter(query, "X-Amz-Expires")) {
      valid = model::to_number<int64_t>(*expires).value_or(0);
      if (valid < 1 || valid > kPresignedSecondsMax)
        return incomplete("X-Amz-Expires must be a number of seconds from 1 to 604800");
    }
    if (const std::string* token = parameter(query, "X-Amz-Security-Token")) claim->session_token = *token;
  } else {
    claim->session_token = header(request, "x-amz-security-token").value_or(std::string_view());
  }
  if (auto right = check_time(sent, now, valid); !right) return api::Failure(right.error());
  return claim;
}

bool is_signed_with(const api::SigningKey& key, const SignatureClaim& claim, const ReceivedRequest& request) {
  const size_t question = std::min(request.target.find('?'), request.target.size());
  api::SignedRequest sent;
  sent.method = request.method;
  sent.path = request.target.substr(0, question);
  sent.payload_hash = api::sha256_hex(request.body);
  if (question != request.target.size()) sent.query = read_query(request.target.substr(question + 1));
  std::erase_if(sent.query, [&](const auto& pair) { return claim.presigned && pair.first == "X-Amz-Signature"; });
  std::string_view before;
  for (std::string_view rest = claim.signed_headers; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find(';'));
    rest.remove_prefix(std::min(name.size() + 1, rest.size()));
    if (name <= before) return false;  // the canonical form has them in order, each once
    before = name;
    std::string value;
    size_t found = 0;
    for (const auto& [given, one] : request.headers) {
      if (model::equals_ignoring_case(given, name)) value.append(found++ == 0 ? "" : ",").append(model::trimmed(one));
    }
    if (found == 0) return false;  // it was taken away
    sent.headers.emplace_back(name, std::move(value));
  }
  return api::is_same_signature(api::signature_by(key, claim.scope, api::canonical_request(sent)), claim.signature);
}

api::Failure unknown_access_key() {
  return refused(api::ErrorCode::kUnrecognizedClient, "The security token included in the request is invalid.");
}

api::Failure invalid_session_token() {
  return refused(api::ErrorCode::kUnrecognizedClient, "The security token included in the request is invalid");
}

api::Failure expired_session_token() { return refused(kExpiredToken, "The security token included in the request is expired"); }

api::Failure signature_mismatch() {
  return invalid(
      "The request signature we calculated does not match the signature you provided. Check your AWS Secret Access Key and "
      "signing "
      "method. Consult the service documentation for details.");
}

}  // namespace stator::access
