// Decompresses, charges and parses bodies.
#include "net/gateway/body_parser.h"

#include <string>
#include <utility>

#include "api/foreign_fields.h"
#include "api/regions/region_records.h"
#include "model/limits.h"
#include "model/text.h"
#include "net/gateway/body_cost.h"
#include "net/gateway/region_gate.h"
#include "net/gateway/request_id.h"
#include "net/http/body_memory.h"
#include "net/http/gzip.h"

namespace stator::net {
namespace {

constexpr size_t kDirectBodyBytesMin = 2048;      // a shortcut gains little on smaller bodies
constexpr size_t kParserKeptBytes = 1024 * 1024;  // a parser that read more is replaced

api::Failure body_too_large() {
  return api::Failure(api::Error{api::ErrorCode::kRequestTooLarge, "Request size exceeded 16777216 bytes", {}, 0});
}

// Charges for a text that takes the place of the body.
api::Result<void> charge_new_body(Exchange& exchange, const std::string& text) {
  if (text.size() > model::kRequestBodyMax) return body_too_large();
  if (!exchange.charge(text.size())) return api::service_unavailable("Too many requests are in memory", kRetryAfterMs);
  return {};
}

}  // namespace

BodyParser::BodyParser(const GatewayOptions& options) : options_(options), parsers_(options.threads()) {
  for (auto& parser : parsers_) parser = std::make_unique<api::json::Parser>();
}

// The pairings also hold on a node that was started without --region. Guessing could change the wrong table.
api::Result<void> BodyParser::check_arns_are_local(const api::ArnWatch& arns) const {
  for (const auto& [region, arn] : arns.by_region()) {
    if (options_.regions != nullptr && region == options_.regions->region()) continue;
    const AccessGuard::TablesPtr tables = options_.guard != nullptr ? options_.guard->tables() : nullptr;
    if (!tables && options_.regions != nullptr)
      return api::service_unavailable("This node does not know the paired regions yet", kRetryAfterMs);
    if (tables && api::find_paired_region(*tables, region))
      return api::validation_error("1 validation error detected: Invalid AWS region in '" + arn + "'");
  }
  return {};
}

std::string_view BodyParser::region_of(const HttpRequest& request) const {
  // The client of a restore in another region has called that region, and its new table is there.
  if (const std::string_view restoring = options_.regions ? RegionGate::restoring_region(request) : ""; !restoring.empty())
    return restoring;
  const std::string_view region = options_.regions ? std::string_view(options_.regions->region())
                                                   : credential_scope(request.header("authorization").value_or("")).region;
  return region.empty() ? std::string_view(options_.default_region) : region;
}

// Replaces a packed body by what it holds. What is broken is a 500 at the service, and so is an encoding that it does not know
// (ScyllaDB's test_compressed_request.py, which runs against the service too).
api::Result<void> BodyParser::unpack_body(Exchange& exchange) {
  HttpRequest& request = exchange.request();
  const auto encoding = request.header("content-encoding");
  if (!encoding || encoding->empty() || model::equals_ignoring_case(*encoding, "identity")) return {};
  const bool zlib = model::equals_ignoring_case(*encoding, "deflate");
  if (!zlib && !model::equals_ignoring_case(*encoding, "gzip") && !model::equals_ignoring_case(*encoding, "x-gzip")) {
    return api::internal_error("Unsupported Content-Encoding");
  }
  std::string unpacked;
  switch (gunzip(request.body, model::kRequestBodyMax, unpacked, zlib ? Packing::kZlib : Packing::kGzip)) {
    case GunzipError::kNone:
      break;
    case GunzipError::kCorrupt:
      return api::internal_error("The body does not match its Content-Encoding");
    case GunzipError::kTooLarge:
      return body_too_large();
  }
  if (auto charged = charge_new_body(exchange, unpacked); !charged) return charged;
  request.body = std::move(unpacked);
  return {};
}

// Takes what parsing a large body will need from the memory budget. `parsing_bytes`: what is needed no longer
// than that.
api::Result<void> BodyParser::charge_body(Exchange& exchange, uint64_t& parsing_bytes) {
  const std::string& body = exchange.request().body;
  if (body.size() <= kCostedBodyBytes) return {};
  const BodyCost cost = body_cost(body);
  if (!exchange.charge(cost.parsing_bytes + cost.request_bytes)) {
    return api::service_unavailable("Too many requests are in memory", kRetryAfterMs);
  }
  parsing_bytes = cost.parsing_bytes;
  return {};
}

// Returns null unless all is well. The ordinary path finds the error.
api::RequestPtr BodyParser::parse_directly(Exchange& exchange, const ServedOperation& served) {
  const HttpRequest& request = exchange.request();
  const api::RequestContext context{region_of(request), request.header("host").value_or(kGatewayDefaultHost)};
  const api::ArnWatch arns;
  api::RequestPtr parsed = served.operation->parse_directly(*parsers_[exchange.worker()], request.body, context);
  if (!parsed || !check_arns_are_local(arns)) return nullptr;
  return request.body.size() <= kCostedBodyBytes || exchange.charge(request.body.size()) ? parsed : nullptr;
}

api::Result<api::RequestPtr> BodyParser::parse_body(Exchange& exchange, const ServedOperation& served, bool is_from_client) {
  if (exchange.request().body.size() >= kDirectBodyBytesMin) {
    if (api::RequestPtr request = parse_directly(exchange, served)) return request;
  }
  uint64_t parsing_bytes = 0;
  const auto charged = charge_body(exchange, parsing_bytes);
  if (!charged) return api::Failure(charged.error());
  auto request = parse_charged(exchange, served, is_from_client);
  exchange.give_back(parsing_bytes);
  return request;
}

api::Result<api::RequestPtr> BodyParser::parse_charged(Exchange& exchange, const ServedOperation& served, bool is_from_client) {
  HttpRequest& request = exchange.request();
  auto& parser = parsers_[exchange.worker()];
  const api::RequestContext context{region_of(request), request.header("host").value_or(kGatewayDefaultHost)};
  std::string cleaned;  // empty if the body has no foreign field
  auto result = [&]() -> api::Result<api::RequestPtr> {
    auto body = parser->parse(request.body);
    if (body && is_from_client && api::has_foreign_top_field(served.operation->input(), *body)) {
      cleaned = api::without_foreign_fields(served.operation->input(), *body);
      if (const auto charged = charge_new_body(exchange, cleaned); !charged) return api::Failure(charged.error());
      body = parser->parse(cleaned);
    }
    if (!body) return api::Failure(std::move(body).error());
    const api::ArnWatch arns;
    auto parsed = served.operation->parse(*body, context);
    if (!parsed) return parsed;
    if (options_.regions != nullptr && options_.regions->is_between_regions(request, **parsed)) {
      cleaned.clear();  // the source region checks the signature of the body, and the server adds no field to a restore
      return parsed;
    }
    const auto local = check_arns_are_local(arns);
    return local ? parsed : api::Failure(local.error());
  }();
  // Its buffers are several times what it read: not kept until somebody sends the next body.
  if (request.body.size() > kParserKeptBytes) parser = std::make_unique<api::json::Parser>();
  if (result && !cleaned.empty()) {
    free_body(request.body);
    request.body = std::move(cleaned);
  }
  return result;
}

std::optional<api::Error> BodyParser::find_syntax_error(Exchange& exchange) {
  const auto read = parsers_[exchange.worker()]->parse(exchange.request().body);
  if (read || read.error().code != api::ErrorCode::kSerialization) return std::nullopt;
  return read.error();
}

}  // namespace stator::net
