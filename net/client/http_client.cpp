// Whole requests and replies, over an HttpTransfer.
#include "net/client/http_client.h"

#include "model/text.h"
#include "net/client/http_transfer.h"

namespace stator::net {
namespace {

using Failed = model::Failure<std::string>;
using Clock = std::chrono::steady_clock;

constexpr uint16_t kHttpPort = 80;
constexpr uint16_t kHttpsPort = 443;

}  // namespace

std::optional<std::string_view> HttpReply::header(std::string_view name) const {
  for (const auto& [field, value] : headers) {
    if (model::equals_ignoring_case(field, name)) return value;
  }
  return std::nullopt;
}

std::string HttpEndpoint::host_header() const {
  std::string out = host.find(':') == std::string::npos ? host : "[" + host + "]";
  if (port != (tls ? kHttpsPort : kHttpPort)) out += ":" + std::to_string(port);
  return out;
}

model::Result<HttpEndpoint, std::string> parse_endpoint(std::string_view url) {
  // The URL is not quoted: its password, its query, its path and even its host can be secrets.
  const auto wrong = [](std::string_view why) { return Failed("this is not a valid URL: " + std::string(why)); };
  HttpEndpoint endpoint;
  std::string_view rest = url;
  if (rest.starts_with("https://")) {
    endpoint.tls = true;
    rest.remove_prefix(8);
  } else if (rest.starts_with("http://")) {
    rest.remove_prefix(7);
  } else if (rest.find("://") != std::string_view::npos) {
    return wrong("it must begin with http:// or https://");
  }
  const size_t slash = rest.find('/');
  if (slash != std::string_view::npos) endpoint.path = rest.substr(slash);
  std::string_view authority = rest.substr(0, slash);
  if (authority.find('@') != std::string_view::npos) return wrong("it must not have a user name");
  if (rest.find_first_of("?# ") != std::string_view::npos) return wrong("it must not have a query or spaces");
  endpoint.port = endpoint.tls ? kHttpsPort : kHttpPort;
  const size_t bracket = authority.rfind(']');
  const size_t colon = authority.find(':', bracket == std::string_view::npos ? 0 : bracket);
  if (colon != std::string_view::npos) {
    endpoint.port = model::to_number<uint16_t>(authority.substr(colon + 1)).value_or(0);
    if (endpoint.port == 0) return wrong("the port must be a number from 1 to 65535");
    authority = authority.substr(0, colon);
  }
  if (authority.starts_with('[') && authority.ends_with(']')) authority = authority.substr(1, authority.size() - 2);
  if (authority.empty() || authority.find_first_of("[] ") != std::string_view::npos) return wrong("it names no host");
  endpoint.host = authority;
  return endpoint;
}

HttpClient::HttpClient(HttpEndpoint endpoint, std::string ca_file, size_t reply_bytes_max)
    : HttpClient(ServerTrust{std::move(ca_file)}, std::move(endpoint), reply_bytes_max) {}

HttpClient::HttpClient(ServerTrust trust, HttpEndpoint endpoint, size_t reply_bytes_max)
    : transfer_(std::make_unique<HttpTransfer>(std::move(endpoint), std::move(trust), reply_bytes_max)) {}

HttpClient::~HttpClient() = default;

void HttpClient::cancel() { transfer_->cancel(); }

const HttpEndpoint& HttpClient::endpoint() const { return transfer_->endpoint(); }

HttpFault HttpClient::last_fault() const { return transfer_->fault(); }

model::Result<HttpReply, std::string> HttpClient::post(const Headers& headers, std::string_view body,
                                                       std::chrono::milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  transfer_->start("POST", endpoint().path, headers, body, deadline);
  return transfer_->await_reply([deadline] { return deadline; });
}

model::Result<HttpReply, std::string> HttpClient::get(const Headers& headers, std::chrono::milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  transfer_->start("GET", endpoint().path, headers, {}, deadline);
  return transfer_->await_reply([deadline] { return deadline; });
}

model::Result<HttpReply, std::string> HttpClient::send(const std::string& method, const std::string& target,
                                                       const Headers& headers, std::string_view body,
                                                       std::chrono::milliseconds silence_max) {
  transfer_->start(method, target, headers, body, Clock::now() + silence_max);
  return transfer_->await_reply([&] { return Clock::now() + silence_max; });
}

}  // namespace stator::net
