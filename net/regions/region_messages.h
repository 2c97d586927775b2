// The bodies of schemas/region.capnp. Decoders take bytes from another region, and return nothing for what is malformed.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/regions/definition_step.h"
#include "net/regions/region_transport.h"

namespace stator::net {

// REQUIRES: the step is a kPromise or a kOffer.
RegionMessage message_of(const api::DefinitionStep& step);
std::string encode_region_step(const api::DefinitionStep& step);
// `from` is the authenticated sender. Only kPrepare and kDefinition are steps, so no other region can commit here.
std::optional<api::DefinitionStep> decode_region_step(RegionMessage kind, const std::string& from, std::string_view body);

std::string encode_region_answer(const api::StepAnswer& answer);
std::optional<api::StepAnswer> decode_region_answer(std::string_view body);

// Leaves out what would not fit into one frame: first the oldest former addresses, then all addresses.
std::string encode_region_status(const RegionNodeStatus& status);
std::optional<RegionNodeStatus> decode_region_status(std::string_view body);

struct RelayedEnvelope {
  uint16_t member = 0;  // the destination
  std::string envelope;
  bool operator==(const RelayedEnvelope&) const = default;
};
std::string encode_relayed_envelope(const RelayedEnvelope& relayed);
std::optional<RelayedEnvelope> decode_relayed_envelope(std::string_view body);

struct ForwardedRequest {
  std::string target;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  bool authenticates = false;
  bool operator==(const ForwardedRequest&) const = default;
};
struct ForwardedResponse {
  uint16_t status = 0;
  std::string headers;
  std::string body;
  bool operator==(const ForwardedResponse&) const = default;
};
std::string encode_forwarded_request(const ForwardedRequest& request);
std::optional<ForwardedRequest> decode_forwarded_request(std::string_view body);
std::string encode_forwarded_response(const ForwardedResponse& response);
std::optional<ForwardedResponse> decode_forwarded_response(std::string_view body);

}  // namespace stator::net
