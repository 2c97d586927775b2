// Error bodies, the headers that clients check, compression and CORS.
#include "net/gateway/responder.h"

#include <algorithm>
#include <array>
#include <utility>

#include "api/access/session.h"
#include "api/json.h"
#include "api/registry/internal_operations.h"
#include "api/write_outcome.h"
#include "model/text.h"
#include "net/gateway/region_gate.h"
#include "net/gateway/request_kinds.h"
#include "net/http/admin_hint.h"
#include "net/http/source_header.h"
#include "net/http/web_origin.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

constexpr std::string_view kDynamoDbJson = "application/x-amz-json-1.0";
constexpr std::string_view kOtherServicesJson = "application/x-amz-json-1.1";
constexpr std::string_view kPlainJson = "application/json";
constexpr size_t kPackedFromBytes = 4096;  // smaller answers go unpacked, as the service's do
constexpr std::string_view kPreflightSeconds = "172800";
constexpr size_t kAnswerBufferKeptBytes = 16 * 1024;
constexpr size_t kUsualHeaderBytes = 112;  // the request id and the checksum

std::string crc32_text(std::string_view body) {
  const auto checksum = gzip_checksum(body);
  return std::to_string(checksum);
}

std::string_view media_type(const HttpRequest& request) {
  std::string_view type = request.header("content-type").value_or(std::string_view());
  return model::trimmed_end(type.substr(0, type.find(';')), " ");
}

// An answer is of the request's type.
std::string_view answer_type(const HttpRequest& request) {
  if (model::equals_ignoring_case(media_type(request), kPlainJson)) return kPlainJson;
  return api::other_service_of(request.header("x-amz-target").value_or("")).empty() ? kDynamoDbJson : kOtherServicesJson;
}

// A condition that does not hold is no failure. Neither are the errors by which our commands learn whether a table exists.
bool is_ordinary_result(const HttpRequest& request, std::string_view operation, api::ErrorCode code) {
  constexpr std::array<std::pair<std::string_view, api::ErrorCode>, 2> kProbes{
      {{"DescribeTable", api::ErrorCode::kResourceNotFound}, {"CreateTable", api::ErrorCode::kResourceInUse}}};
  const bool is_probe = std::ranges::count(kProbes, std::pair(operation, code)) != 0;
  return code == api::ErrorCode::kConditionalCheckFailed ||
         (is_probe && request.header("user-agent").value_or("").starts_with(kCommandUserAgent));
}

}  // namespace

bool is_json(const HttpRequest& request) {
  const std::string_view type = media_type(request);
  return model::equals_ignoring_case(type, kPlainJson) || model::equals_ignoring_case(type, kDynamoDbJson);
}

Responder::Responder(const GatewayOptions& options, GatewayMetrics& metrics) : options_(options), metrics_(metrics) {
  for (size_t i = 0; i < options.threads(); ++i) workers_.push_back(std::make_unique<Worker>(options.boot_epoch, i));
}

void Responder::answer(Exchange exchange, const ServedOperation& served, const api::Request& request, const api::Answer& answer,
                       std::chrono::steady_clock::time_point start) {
  std::string& buffer = workers_[exchange.worker()]->answer_buffer;
  buffer.clear();
  api::json::Writer writer(buffer);
  served.operation->write_answer(request, answer, writer);
  std::string body = buffer.capacity() > kAnswerBufferKeptBytes ? std::exchange(buffer, {}) : std::string(buffer);
  // From here to the last byte written: the connection goes on counting what its client does not take.
  if (body.size() > kAnswerCountedBytes && !exchange.charge(body.size())) {
    if (is_read(request)) {
      return error(std::move(exchange), &served, api::service_unavailable("Too many answers are in memory", kRetryAfterMs).error,
                   &request);
    }
    exchange.charge_always(body.size());
  }
  const CallOutcome outcome{served.operation->name(), &request, &answer};
  const std::chrono::duration<double> taken = outcome.end - start;
  metrics_.count_answer(served, request, answer, taken.count());
  metrics_.count_delay(served, *exchange.trace());
  HttpResponse response;
  response.content_type = answer_type(exchange.request());
  response.body = std::move(body);
  send(std::move(exchange), std::move(response), outcome);
}

void Responder::error(Exchange exchange, const ServedOperation* served, const api::Error& refusal, const api::Request* request) {
  const bool is_retried_write =
      served != nullptr && may_write_items(*served->operation, request) && attempt_of(exchange.request()).is_retry();
  const api::Error error = is_retried_write ? api::with_earlier_attempt(refusal) : refusal;
  metrics_.count_error(served, error, request);
  HttpResponse response;
  response.status = api::error_shape(error.code).http_status;
  response.content_type = answer_type(exchange.request());
  response.body = api::error_body(error);
  if (error.retry_after_ms != 0) response.add_header("x-amz-retry-after", std::to_string(error.retry_after_ms));
  const std::string_view operation = served == nullptr ? "unknown" : served->operation->name();
  const bool failed = !is_ordinary_result(exchange.request(), operation, error.code);
  const CallOutcome outcome{operation, request, nullptr, api::error_shape(error.code).name, failed, error.message};
  if (served != nullptr && request != nullptr && response.status < 500) metrics_.count_delay(*served, *exchange.trace());
  send(std::move(exchange), std::move(response), outcome);
}

void Responder::plain(Exchange exchange, uint16_t status, std::string body) {
  HttpResponse response;
  response.status = status;
  response.content_type = status == 404 ? "application/xml" : "text/plain";
  if (status != 404 && !options_.admin_hint.empty()) {
    response.add_header(kAdminPortHeader, options_.admin_hint);
    response.add_header(kServerTimeHeader, std::to_string(os::system_clock_micros()));
    if (options_.encrypted && options_.encrypted()) response.add_header(kEncryptedHeader, "on");
  }
  response.body = std::move(body);
  send(std::move(exchange), std::move(response));
}

void Responder::preflight(Exchange exchange) {
  const HttpRequest& request = exchange.request();
  HttpResponse response;
  if (request.header("origin")) {
    response.add_header("Access-Control-Max-Age", kPreflightSeconds);
    if (const auto headers = request.header("access-control-request-headers")) {
      response.add_header("Access-Control-Allow-Headers", *headers);
    }
    response.add_header("Access-Control-Allow-Methods",
                        request.header("access-control-request-method").value_or("GET, HEAD, OPTIONS, POST"));
  }
  send(std::move(exchange), std::move(response));
}

// The last step of every answer: compression, then the checksum over what goes out.
void Responder::send(Exchange exchange, HttpResponse response, const std::optional<CallOutcome>& outcome) {
  const HttpRequest& request = exchange.request();
  Worker& worker = *workers_[exchange.worker()];
  if (response.body.size() > kPackedFromBytes && accepts_token(request.header("accept-encoding").value_or(""), "gzip") &&
      RegionGate::restoring_region(request).empty()) {  // that region reads the answer itself
    worker.gzipper.pack(response.body);
    response.headers += "Content-Encoding: gzip\r\n";
  }
  response.headers.reserve(response.headers.size() + kUsualHeaderBytes);
  const std::string id = worker.ids.next_text();
  if (outcome) metrics_.record(exchange, *outcome, id, response.status);
  response.headers.append("x-amzn-RequestId: ").append(id);
  response.headers.append("\r\nx-amz-crc32: ").append(crc32_text(response.body)).append("\r\n");
  add_cors(exchange, response);
  // A load balancer moves only new connections, so a client that kept this one would send all its retries here.
  if (response.status >= 500 && options_.routable && !options_.routable()) response.close = true;
  if (options_.sheds_clients && options_.sheds_clients()) response.close = true;
  exchange.respond(std::move(response));
}

void Responder::add_cors(Exchange& exchange, HttpResponse& response) const {
  const auto origin = exchange.request().header("origin");
  if (!origin) return;
  if (options_.pages.is_open()) {
    response.add_header("Access-Control-Allow-Origin", "*");
  } else {
    response.add_header("Vary", "Origin");
    if (!options_.pages.trusts(exchange.request())) return;
    response.add_header("Access-Control-Allow-Origin", *origin);
  }
  // Not x-amz-crc32: scripts get the body unpacked, and the SDK's check of it would fail (aws-sdk-js #1614).
  response.add_header("Access-Control-Expose-Headers",
                      "x-amzn-RequestId, x-amz-retry-after, x-amzn-ErrorType, x-amzn-ErrorMessage, Date, x-stator-admin");
}

HttpResponse Responder::refusal(Refusal reason) {
  metrics_.count_unread();
  HttpResponse response;
  response.content_type = kDynamoDbJson;
  const auto refuse_with = [&](const api::Error& error) {
    metrics_.record_refusal(error);
    response.body = api::error_body(error);
  };
  switch (reason) {
    case Refusal::kBodyTooLarge:
      refuse_with({api::ErrorCode::kRequestTooLarge, "Request size exceeded 16777216 bytes", {}, 0});
      break;
    case Refusal::kOverloaded:
      refuse_with(api::service_unavailable("Too many requests are in memory", kRetryAfterMs).error);
      response.add_header("x-amz-retry-after", std::to_string(kRetryAfterMs));
      break;
    case Refusal::kUntrustedProxy:
      refuse_with(api::validation_error("The load balancer uses the PROXY protocol: add its address to --trusted-proxies").error);
      break;
    default:  // no HTTP that the service would have seen: an answer for whoever debugs a client
      response.content_type = "text/plain";
      response.body = "The request cannot be read.\n";
  }
  return response;
}

// By this name SDKs know that they need new keys.
void Responder::expired_token(Exchange exchange, const ServedOperation& served) {
  metrics_.count_outcome(&served, nullptr, monitoring::RequestOutcome::kUserError, 0, {});
  HttpResponse response;
  response.status = 400;
  response.content_type = kDynamoDbJson;
  response.body = R"({"__type":"com.amazon.coral.service#ExpiredTokenException","message":")" +
                  access::expired_session_token().error.message + "\"}";
  send(std::move(exchange), std::move(response),
       CallOutcome{.operation = served.operation->name(), .error = "ExpiredTokenException", .failed = true});
}

}  // namespace stator::net
