// One attempt after the other.
#include "archive/s3_client.h"

#include <algorithm>
#include <chrono>

#include "api/percent_encoding.h"
#include "archive/xml_texts.h"
#include "model/backoff.h"
#include "model/outside_text.h"
#include "monitoring/log.h"
#include "net/client/request_signer.h"
#include "os/random.h"

namespace stator::archive {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;
using Failed = model::Failure<S3Error>;

constexpr milliseconds kSilenceMax{20'000};      // nothing is sent or received for so long: the attempt has failed
constexpr milliseconds kFirstPause{200};         // doubled with each attempt; a part of it is random, so that nodes spread
constexpr milliseconds kS3RetryTimeout{30'000};  // no attempt begins after that: whoever asks repeats larger pieces of work

constexpr int kSuccess = 200, kNoSuccess = 300, kBadRequest = 400;
constexpr size_t kRedirectedBucketsMax = 1'000;
constexpr size_t kLoggedS3ReplyBytesMax = 1'024;

Failed failed(storage::ErrorCode code, std::string what, bool may_pass = false) {
  return Failed(S3Error{{}, storage::Error{code, std::move(what), {}}, may_pass});
}

milliseconds pause_after(int attempt) {
  constexpr model::Backoff<> kPauses(kFirstPause, milliseconds::max());  // the number of attempts limits them
  return model::with_jitter(kPauses.after(static_cast<uint64_t>(attempt - 1)), os::random<uint64_t>());
}

// Host names ignore case, so another name could reach a bucket that the server's rules protect. A dot would not match the store's
// wildcard certificate.
bool can_be_virtual_host(const net::HttpEndpoint& endpoint, const std::string& bucket) {
  const bool is_address =
      endpoint.host.find(':') != std::string::npos || endpoint.host.find_first_not_of("0123456789.") == std::string::npos;
  return !is_address && bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

std::string target_of(const net::HttpEndpoint& endpoint, const S3Request& request, bool virtual_host) {
  std::string path = endpoint.path.ends_with('/') ? endpoint.path : endpoint.path + "/";
  if (!virtual_host) path += api::percent_encoded(request.bucket) + (request.key.empty() ? "" : "/");
  return path + api::percent_encoded(request.key, api::Slashes::kKept);
}

std::string query_of(const S3Request& request) {
  std::string text;
  for (const auto& [name, value] : request.query)
    text.append(text.empty() ? "?" : "&").append(api::percent_encoded(name)).append("=").append(api::percent_encoded(value));
  return text;
}

// The bucket's region, if the reply is a redirect or refuses a signature for its region; else empty. The header Location is
// not used, as in the AWS SDKs: a reply must not send credentials and data to any host that it names.
std::string redirected_region(const net::HttpReply& reply) {
  if (reply.status < kNoSuccess || reply.status > kBadRequest) return {};
  const auto header = reply.header("x-amz-bucket-region");
  std::string region = header ? std::string(*header) : xml_text(reply.body, "Region");
  const bool valid = region.size() <= 63 && region.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == region.npos;
  return valid ? region : std::string();
}

}  // namespace

net::HttpEndpoint s3_endpoint_in(const net::HttpEndpoint& configured, const std::string& region) {
  net::HttpEndpoint endpoint = configured;
  const std::string& host = configured.host;
  const size_t domain = host.rfind(".amazonaws.com");
  if (domain == host.npos || (!host.ends_with(".amazonaws.com") && !host.ends_with(".amazonaws.com.cn"))) return endpoint;
  for (const std::string_view service : {"s3-fips.dualstack", "s3.dualstack", "s3-fips", "s3"}) {
    if (!host.starts_with(std::string(service) + ".")) continue;
    endpoint.host = std::string(service) + "." + region + host.substr(domain);
    break;
  }
  return endpoint;
}

S3Client::Route S3Client::route_of(const std::string& bucket) {
  const os::MutexLock lock(mutex_);
  if (const auto found = routes_.find(bucket); found != routes_.end()) return found->second;
  return {service_.region, service_.virtual_hosts && can_be_virtual_host(service_.endpoint, bucket)};
}

void S3Client::remember(const std::string& bucket, const Route& route) {
  const os::MutexLock lock(mutex_);
  if (routes_.size() >= kRedirectedBucketsMax) routes_.clear();
  routes_[bucket] = route;
}

S3Client::Connection S3Client::take(const net::HttpEndpoint& endpoint) {
  const os::MutexLock lock(mutex_);
  if (stopping_) return nullptr;
  Connection connection;
  const auto idle = std::ranges::find_if(idle_, [&](const Connection& one) { return one->endpoint().host == endpoint.host; });
  if (idle == idle_.end()) {
    connection = std::make_unique<net::HttpClient>(endpoint, service_.ca_file, kS3ReplyBytesMax);
  } else {
    connection = std::move(*idle);
    idle_.erase(idle);
  }
  busy_.insert(connection.get());
  return connection;
}

void S3Client::give_back(Connection connection) {
  const os::MutexLock lock(mutex_);
  busy_.erase(connection.get());
  if (!stopping_ && idle_.size() < kS3IdleConnectionsMax) idle_.push_back(std::move(connection));
}

model::Result<net::HttpReply, S3Error> S3Client::send(const S3Request& request, const Route& route) {
  auto credentials = service_.credentials();
  // The store has refused nothing: the keys may be in the middle of a renewal.
  if (!credentials) return failed(storage::ErrorCode::kIo, std::move(credentials).error());
  net::HttpEndpoint endpoint =
      route.region == service_.region ? service_.endpoint : s3_endpoint_in(service_.endpoint, route.region);
  if (route.virtual_host) endpoint.host = request.bucket + "." + endpoint.host;
  Connection connection = take(endpoint);
  if (!connection) return failed(storage::ErrorCode::kClosed, "The process is stopping");
  const std::string path = target_of(endpoint, request, route.virtual_host);
  const net::RequestSigner signer(std::move(*credentials), route.region, "s3");
  const auto headers = signer.sign(
      endpoint, {.method = request.method, .path = path, .query = request.query, .headers = request.headers}, request.body);
  auto reply = connection->send(std::string(request.method), path + query_of(request), headers, request.body, kSilenceMax);
  give_back(std::move(connection));
  if (!reply)
    return failed(storage::ErrorCode::kIo,
                  "The object store failed " + std::string(request.operation) + ": " + std::move(reply).error() +
                      "; check --s3-endpoint, the store and the network between",
                  true);
  return std::move(*reply);
}

model::Result<net::HttpReply, S3Error> S3Client::attempt(const S3Request& request) {
  Route route = route_of(request.bucket);
  auto reply = send(request, route);
  if (reply && reply->status >= kBadRequest && !route.virtual_host && can_be_virtual_host(service_.endpoint, request.bucket) &&
      asks_for_virtual_host(read_s3_error(request.operation, *reply))) {
    route.virtual_host = true;
    remember(request.bucket, route);
    reply = send(request, route);
  }
  if (const std::string other = reply ? redirected_region(*reply) : ""; !other.empty() && other != route.region) {
    route.region = other;
    remember(request.bucket, route);
    reply = send(request, route);
  }
  if (!reply || (reply->status >= kSuccess && reply->status < kNoSuccess)) return reply;
  spdlog::debug("the object store failed {} status={}: {}", request.operation, reply->status,
                model::confidential(std::string_view(reply->body).substr(0, kLoggedS3ReplyBytesMax)));
  return Failed(read_s3_error(request.operation, *reply));
}

model::Result<net::HttpReply, S3Error> S3Client::call(const S3Request& request) {
  const Clock::time_point begun = Clock::now();
  for (int number = 1;; ++number) {
    auto done = attempt(request);
    if (done) return done;
    S3Error& error = done.error();
    error.error.path = "s3://" + request.bucket + (request.key.empty() ? "" : "/" + request.key);
    if (!error.may_pass || number == kS3AttemptsMax || Clock::now() - begun > kS3RetryTimeout) return done;
    os::MutexLock lock(mutex_);
    if (stopped_.wait_for(lock, pause_after(number), [this]() REQUIRES(mutex_) { return stopping_; })) return done;
  }
}

void S3Client::stop() {
  const os::MutexLock lock(mutex_);
  stopping_ = true;
  for (net::HttpClient* connection : busy_) connection->cancel();
  stopped_.notify_all();
}

}  // namespace stator::archive
