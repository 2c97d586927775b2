// A signed POST to one endpoint after the other.
#include "cli/client/service_client.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <utility>

#include "api/registry/internal_operations.h"
#include "api/registry/registry.h"
#include "net/http/admin_hint.h"
#include "net/http/source_header.h"
#include "os/random.h"
#include "os/retry.h"
#include "os/wall_clock.h"

namespace stator::cli {
namespace {

constexpr size_t kServiceReplyBytesMax = 64 * 1024 * 1024;
constexpr std::chrono::seconds kServiceRetryTime{15};
constexpr std::chrono::seconds kRepeatableTimeout{7};  // a node answers after five seconds at most
constexpr std::chrono::seconds kUnrepeatableTimeout{60};
constexpr std::chrono::milliseconds kServicePauseMin{50}, kServicePauseMax{1'000};
constexpr int kRejectionsMax = 4;

bool is_streams_operation(std::string_view operation) {
  const api::Operation* known = api::find_operation(operation);
  return known != nullptr && known->of_streams();
}

std::string operation_target(std::string_view operation) {
  const bool of_streams = is_streams_operation(operation);
  const bool own = std::ranges::find(api::own_operations(), operation, &api::Operation::name) != api::own_operations().end();
  std::string target(own ? api::kOwnTargetPrefix : of_streams ? "DynamoDBStreams_20120810." : "DynamoDB_20120810.");
  return target.append(operation);
}

std::string new_invocation_id() {
  std::string id;
  for (int i = 0; i < 4; ++i) id += (i == 0 ? "" : "-") + std::to_string(os::random<uint32_t>());
  return id;
}

api::ServiceError error_in_reply(const net::HttpReply& reply) {
  api::ServiceError error = api::read_service_error(reply.body).value_or(api::ServiceError{});
  if (error.message.empty() && error.type.empty()) error.message = "HTTP status " + std::to_string(reply.status);
  if (error.type.empty()) error.type = "UnknownError";  // an empty type means that nobody answered
  return error;
}

// Nothing was done, and a later attempt may succeed.
bool is_rejection(int status, const api::ServiceError& error) {
  return status == 503 || error.type == "ProvisionedThroughputExceededException" || error.type == "ThrottlingException" ||
         error.type == "RequestLimitExceeded";
}

std::vector<std::unique_ptr<net::HttpClient>> clients_of(const Server& server) {
  std::vector<std::unique_ptr<net::HttpClient>> nodes;
  for (const net::HttpEndpoint& endpoint : server.endpoints)
    nodes.push_back(std::make_unique<net::HttpClient>(server.trust, endpoint, kServiceReplyBytesMax));
  return nodes;
}

std::unique_ptr<net::HttpClient> streams_client_of(const Server& server) {
  const auto endpoint = streams_endpoint(server);
  return endpoint ? std::make_unique<net::HttpClient>(server.trust, *endpoint, kServiceReplyBytesMax) : nullptr;
}

}  // namespace

ServiceClient::ServiceClient(const Server& server, Retries retries, std::stop_token stop)
    : nodes_(clients_of(server)),
      streams_(streams_client_of(server)),
      server_(server),
      retries_(retries),
      stop_(std::move(stop)),
      cancel_(stop_, [this] {
        for (const auto& node : nodes_) node->cancel();
        if (streams_) streams_->cancel();
      }) {}

model::Result<net::HttpReply, std::string> ServiceClient::call_once(std::string_view operation, std::string_view body,
                                                                    std::chrono::milliseconds timeout,
                                                                    const std::string& invocation) {
  const auto fail_without_keys = [this] {
    could_sign_ = false;
    last_status_ = 0;
    last_fault_ = net::HttpFault::kUnreachable;  // nothing was carried out, so the call can be repeated
    return model::Failure(std::exchange(signing_error_, {}));
  };
  std::optional<net::RequestSigner> signer;
  if (signing_error_.empty()) {
    if (auto with_keys = server_.signer()) {
      signer = std::move(*with_keys);
    } else {
      signing_error_ = with_keys.error();
    }
  }
  if (!signer) signer = server_.placeholder_signer();
  if (!signer) return fail_without_keys();
  net::HttpClient& node = streams_ && is_streams_operation(operation) ? *streams_ : *nodes_[current_];
  net::SentRequest request{
      .path = node.endpoint().path,
      .headers = {{"content-type", "application/x-amz-json-1.0"}, {"x-amz-target", operation_target(operation)}}};
  net::HttpClient::Headers headers = signer->sign(node.endpoint(), std::move(request), body);
  headers.emplace_back("user-agent", net::kCommandUserAgent);
  if (!invocation.empty()) headers.emplace_back("amz-sdk-invocation-id", invocation);
  auto reply = node.post(headers, body, timeout);
  if (!signing_error_.empty() && reply && reply->status != 200 && refuses_access_key(reply->body)) return fail_without_keys();
  could_sign_ = true;
  last_status_ = reply ? reply->status : 0;
  last_fault_ = node.last_fault();
  has_answered_ = has_answered_ || reply.ok();
  return reply;
}

double ServiceClient::measure_clock_lead() {
  const double sent_at = os::system_clock_seconds();
  const auto reply = nodes_[current_]->get({}, kRepeatableTimeout);
  const auto header = reply ? reply->header(net::kServerTimeHeader) : std::nullopt;
  if (!header) return 0;
  const double server_time = std::strtod(std::string(*header).c_str(), nullptr) / 1e6;
  // The delay of the answer counts as lead, which errs on the side of repeating a record.
  return sent_at > server_time ? os::system_clock_seconds() - server_time : 0;
}

model::Result<std::string, api::ServiceError> ServiceClient::call(std::string_view operation, std::string_view body) {
  invocation_ = new_invocation_id();  // so that a server that gets it twice does it once
  return call_again(operation, body);
}

model::Result<std::string, api::ServiceError> ServiceClient::call_again(std::string_view operation, std::string_view body) {
  const bool repeatable = retries_ != Retries::kRejected;
  os::Retry retry({kServicePauseMin, kServicePauseMax}, stop_, repeatable ? std::optional(kServiceRetryTime) : std::nullopt);
  size_t unreached = 0;
  for (int rejections = 0;;) {
    auto reply = call_once(operation, body, repeatable ? kRepeatableTimeout : kUnrepeatableTimeout, invocation_);
    if (last_status_ == 200) return std::move(reply->body);
    api::ServiceError error = reply ? error_in_reply(*reply) : api::ServiceError{{}, std::move(reply).error()};
    const net::HttpFault fault = last_fault_;
    if (!has_answered_ && could_sign_) error.message += connection_advice(fault, server_);
    if (error.type == "UnrecognizedClientException" && !server_.credentials_problem.empty())
      error.message = server_.credentials_problem;

    bool again = false;
    if (fault == net::HttpFault::kUnreachable || fault == net::HttpFault::kUntrusted) {
      const bool waits = has_answered_ || (retries_ == Retries::kAlways && fault == net::HttpFault::kUnreachable);
      again = ++unreached < nodes_.size() || (repeatable && waits);
    } else if (is_rejection(last_status_, error)) {
      again = repeatable || ++rejections < kRejectionsMax;
    } else {
      again = repeatable && (last_status_ == 0 || last_status_ >= 500);
    }
    if (again || last_status_ == 0 || last_status_ >= 500) current_ = (current_ + 1) % nodes_.size();
    if (!again || !retry.wait()) return model::Failure(std::move(error));
  }
}

}  // namespace stator::cli
