// Cap'n Proto to plain values and back.
#include "net/regions/region_messages.h"

#include <span>

#include "cluster/log/body_codec.h"
#include "model/limits.h"
#include "net/regions/region_body.h"
#include "schemas/region.capnp.h"

namespace stator::net {
namespace {

constexpr size_t kForwardedHeadersMax = 256;
constexpr size_t kForwardedHeadBytesMax = 128 * 1024;
constexpr size_t kStatusAddressBytesMax = 48 * 1024;
constexpr size_t kRegionListMax = 64;  // regions of a table, or its indexes

std::string region_text(capnp::Text::Reader text) { return {text.begin(), text.size()}; }
std::string region_bytes(capnp::Data::Reader data) { return std::string(cluster::view_of(data)); }

std::optional<api::DefinitionStep> read_prepare(const std::string& from, schemas::RegionPrepare::Reader in) {
  if (in.getIntent() > static_cast<uint8_t>(api::PrepareIntent::kWitness) || in.getRegions().size() > kRegionListMax ||
      (in.getGlobalId() | in.getRound()) >> api::kGlobalIdBits != 0)
    return std::nullopt;
  api::DefinitionStep step;
  step.kind = api::DefinitionStep::Kind::kPromise;
  step.table = region_text(in.getTable());
  step.id = in.getGlobalId();
  step.from = from;
  step.ballot = {in.getRound(), from};
  step.intent = static_cast<api::PrepareIntent>(in.getIntent());
  step.kms_key = region_text(in.getKmsKey());
  for (const auto region : in.getRegions()) step.regions.push_back(region_text(region));
  return step;
}

std::optional<api::DefinitionStep> read_offer(const std::string& from, schemas::RegionDefinition::Reader in) {
  if (in.getScaled().size() > kRegionListMax || in.getGlobalId() >> api::kGlobalIdBits != 0) return std::nullopt;
  api::DefinitionStep step;
  step.kind = api::DefinitionStep::Kind::kOffer;
  step.table = region_text(in.getTable());
  step.id = in.getGlobalId();
  step.from = from;
  step.definition = region_bytes(in.getDefinition());
  for (const auto scaled : in.getScaled()) {
    if (scaled.getUnits() >> api::kGlobalIdBits != 0) return std::nullopt;
    step.scaled.push_back({from, region_text(scaled.getIndex()), scaled.getUnits()});
  }
  return step;
}

// How many of the last addresses fit into `room`, which is reduced by their size.
size_t count_fitting_addresses(const std::vector<std::string>& addresses, size_t& room) {
  constexpr size_t kOverhead = 16;  // a pointer, and padding
  size_t count = 0;
  for (auto at = addresses.rbegin(); at != addresses.rend() && at->size() + kOverhead <= room; ++at, ++count)
    room -= at->size() + kOverhead;
  return count;
}

void write_addresses(std::span<const std::string> addresses, capnp::List<capnp::Text>::Builder out) {
  for (unsigned i = 0; i < out.size(); ++i) out.set(i, addresses[i].c_str());
}

// False if they take more than `room`, which is reduced by their size.
bool read_addresses(capnp::List<capnp::Text>::Reader in, size_t& room, std::vector<std::string>& addresses) {
  for (const auto address : in) {
    if (address.size() >= room) return false;
    room -= address.size() + 1;
    addresses.push_back(region_text(address));
  }
  return true;
}

// They become part of an answer as they are, so they must not end its head.
bool are_header_lines(std::string_view lines) {
  while (!lines.empty()) {
    const size_t end = lines.find_first_of("\r\n");
    if (end == 0 || end == std::string_view::npos || lines.substr(end, 2) != "\r\n") return false;
    lines.remove_prefix(end + 2);
  }
  return true;
}

}  // namespace

RegionMessage message_of(const api::DefinitionStep& step) {
  return step.kind == api::DefinitionStep::Kind::kPromise ? RegionMessage::kPrepare : RegionMessage::kDefinition;
}

std::string encode_region_step(const api::DefinitionStep& step) {
  capnp::MallocMessageBuilder message;
  if (message_of(step) == RegionMessage::kPrepare) {
    auto out = message.initRoot<schemas::RegionPrepare>();
    out.setTable(step.table.c_str());
    out.setGlobalId(step.id);
    out.setRound(step.ballot.round);
    out.setIntent(static_cast<uint8_t>(step.intent));
    out.setKmsKey(step.kms_key.c_str());
    auto regions = out.initRegions(static_cast<unsigned>(step.regions.size()));
    for (unsigned i = 0; i < regions.size(); ++i) regions.set(i, step.regions[i].c_str());
    return cluster::flatten(message);
  }
  auto out = message.initRoot<schemas::RegionDefinition>();
  out.setTable(step.table.c_str());
  out.setGlobalId(step.id);
  out.setDefinition(cluster::data_of(step.definition));
  auto scaled = out.initScaled(static_cast<unsigned>(step.scaled.size()));
  for (unsigned i = 0; i < scaled.size(); ++i) {
    scaled[i].setIndex(step.scaled[i].index.c_str());
    scaled[i].setUnits(step.scaled[i].units);
  }
  return cluster::flatten(message);
}

std::optional<api::DefinitionStep> decode_region_step(RegionMessage kind, const std::string& from, std::string_view body) {
  if (kind == RegionMessage::kPrepare)
    return decode_region_body<api::DefinitionStep, schemas::RegionPrepare>(body, [&](auto in) { return read_prepare(from, in); });
  if (kind != RegionMessage::kDefinition) return std::nullopt;
  return decode_region_body<api::DefinitionStep, schemas::RegionDefinition>(body, [&](auto in) { return read_offer(from, in); });
}

std::string encode_region_answer(const api::StepAnswer& answer) {
  capnp::MallocMessageBuilder message;
  auto out = message.initRoot<schemas::DefinitionAnswer>();
  out.setVerdict(static_cast<uint8_t>(answer.verdict));
  out.setRound(answer.ballot.round);
  out.setProposer(answer.ballot.region.c_str());
  out.setDefinition(cluster::data_of(answer.definition));
  out.setText(answer.text.c_str());
  out.setReadsVectorIndexes(answer.reads_vector_indexes);
  return cluster::flatten(message);
}

std::optional<api::StepAnswer> decode_region_answer(std::string_view body) {
  const auto read = [](schemas::DefinitionAnswer::Reader in) -> std::optional<api::StepAnswer> {
    if (in.getVerdict() > static_cast<uint8_t>(api::StepAnswer::Verdict::kRefused) || in.getRound() >> api::kGlobalIdBits != 0)
      return std::nullopt;
    return api::StepAnswer{static_cast<api::StepAnswer::Verdict>(in.getVerdict()),
                           0,
                           {in.getRound(), region_text(in.getProposer())},
                           region_bytes(in.getDefinition()),
                           region_text(in.getText()),
                           in.getReadsVectorIndexes()};
  };
  return decode_region_body<api::StepAnswer, schemas::DefinitionAnswer>(body, read);
}

std::string encode_region_status(const RegionNodeStatus& status) {
  capnp::MallocMessageBuilder message;
  auto out = message.initRoot<schemas::RegionStatus>();
  out.setProblem(status.problem.c_str());
  size_t room = kStatusAddressBytesMax;
  if (count_fitting_addresses(status.addresses, room) == status.addresses.size()) {
    const size_t former = count_fitting_addresses(status.former_addresses, room);
    write_addresses(status.addresses, out.initAddresses(static_cast<unsigned>(status.addresses.size())));
    write_addresses(std::span(status.former_addresses).last(former), out.initFormerAddresses(static_cast<unsigned>(former)));
  }
  return cluster::flatten(message);
}

std::optional<RegionNodeStatus> decode_region_status(std::string_view body) {
  const auto read = [](schemas::RegionStatus::Reader in) -> std::optional<RegionNodeStatus> {
    RegionNodeStatus status{.problem = region_text(in.getProblem())};
    size_t room = kStatusAddressBytesMax;
    if (!read_addresses(in.getAddresses(), room, status.addresses)) return std::nullopt;
    if (!read_addresses(in.getFormerAddresses(), room, status.former_addresses)) return std::nullopt;
    return status;
  };
  return decode_region_body<RegionNodeStatus, schemas::RegionStatus>(body, read);
}

std::string encode_relayed_envelope(const RelayedEnvelope& relayed) {
  capnp::MallocMessageBuilder message(cluster::words_for(relayed.envelope.size()));
  auto out = message.initRoot<schemas::RegionRelay>();
  out.setMember(relayed.member);
  out.setEnvelope(cluster::data_of(relayed.envelope));
  return cluster::flatten(message);
}

std::optional<RelayedEnvelope> decode_relayed_envelope(std::string_view body) {
  return decode_region_body<RelayedEnvelope, schemas::RegionRelay>(body, [](schemas::RegionRelay::Reader in) {
    return std::optional(RelayedEnvelope{in.getMember(), region_bytes(in.getEnvelope())});
  });
}

std::string encode_forwarded_request(const ForwardedRequest& request) {
  capnp::MallocMessageBuilder message(cluster::words_for(request.body.size() + 4096));
  auto out = message.initRoot<schemas::RegionForward>();
  out.setTarget(cluster::data_of(request.target));
  out.setBody(cluster::data_of(request.body));
  out.setAuthenticates(request.authenticates);
  auto headers = out.initHeaders(static_cast<unsigned>(request.headers.size()));
  for (unsigned i = 0; i < headers.size(); ++i) {
    headers[i].setName(cluster::data_of(request.headers[i].first));
    headers[i].setValue(cluster::data_of(request.headers[i].second));
  }
  return cluster::flatten(message);
}

std::optional<ForwardedRequest> decode_forwarded_request(std::string_view body) {
  const auto read = [](schemas::RegionForward::Reader in) -> std::optional<ForwardedRequest> {
    if (in.getHeaders().size() > kForwardedHeadersMax || in.getBody().size() > model::kRequestBodyMax) return std::nullopt;
    ForwardedRequest request{region_bytes(in.getTarget()), {}, region_bytes(in.getBody()), in.getAuthenticates()};
    size_t head_bytes = request.target.size();
    for (const auto header : in.getHeaders()) {
      head_bytes += header.getName().size() + header.getValue().size();
      if (head_bytes > kForwardedHeadBytesMax) return std::nullopt;
      request.headers.emplace_back(region_bytes(header.getName()), region_bytes(header.getValue()));
    }
    return request;
  };
  return decode_region_body<ForwardedRequest, schemas::RegionForward>(body, read);
}

std::string encode_forwarded_response(const ForwardedResponse& response) {
  capnp::MallocMessageBuilder message(cluster::words_for(response.body.size() + response.headers.size()));
  auto out = message.initRoot<schemas::RegionForwarded>();
  out.setStatus(response.status);
  out.setHeaders(cluster::data_of(response.headers));
  out.setBody(cluster::data_of(response.body));
  return cluster::flatten(message);
}

std::optional<ForwardedResponse> decode_forwarded_response(std::string_view body) {
  const auto read = [](schemas::RegionForwarded::Reader in) -> std::optional<ForwardedResponse> {
    if (in.getStatus() < 200 || in.getStatus() > 599 || !are_header_lines(cluster::view_of(in.getHeaders()))) return std::nullopt;
    return ForwardedResponse{in.getStatus(), region_bytes(in.getHeaders()), region_bytes(in.getBody())};
  };
  return decode_region_body<ForwardedResponse, schemas::RegionForwarded>(body, read);
}

}  // namespace stator::net
