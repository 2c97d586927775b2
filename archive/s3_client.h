// S3Client: requests to a service that speaks S3, signed, and repeated where the service or the connection failed for the moment.
// Addresses are path-style (ENDPOINT/BUCKET/KEY), or virtual-hosted (BUCKET.ENDPOINT/KEY) if the settings or the store ask for
// that. A bucket in another region is followed there. Any thread; calls block.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/signature.h"
#include "archive/s3_error.h"
#include "model/result.h"
#include "net/client/http_client.h"
#include "os/mutex.h"

namespace stator::archive {

inline constexpr size_t kS3ReplyBytesMax = 1024 * 1024 * 1024;  // held whole in memory
inline constexpr int kS3AttemptsMax = 5;
inline constexpr size_t kS3IdleConnectionsMax = 8;  // kept for the next request

struct S3Service {
  net::HttpEndpoint endpoint;
  std::string region;
  std::string ca_file = {};  // certificates to trust; empty: the system's
  // Asked for each request, since those of a profile may change. The error says what is missing.
  std::function<model::Result<api::Credentials, std::string>()> credentials;
  bool virtual_hosts = false;  // from the first request on
};

struct S3Request {
  std::string_view operation;  // of the API, as "PutObject"
  std::string_view method;
  std::string bucket;
  std::string key = {};                                         // empty: the bucket itself
  std::vector<std::pair<std::string, std::string>> query = {};  // not encoded
  net::HttpClient::Headers headers = {};                        // names in lower case
  std::string_view body = {};
};

// Where the buckets of `region` are: AWS has an endpoint for each region, other services one for all.
net::HttpEndpoint s3_endpoint_in(const net::HttpEndpoint& configured, const std::string& region);

class S3Client {
 public:
  explicit S3Client(S3Service service) : service_(std::move(service)) {}

  // A reply that says that the request was done.
  model::Result<net::HttpReply, S3Error> call(const S3Request& request);
  // Calls under way fail soon, and all that come.
  void stop();

 private:
  using Connection = std::unique_ptr<net::HttpClient>;
  struct Route {
    std::string region;
    bool virtual_host = false;
  };
  model::Result<net::HttpReply, S3Error> attempt(const S3Request& request);
  model::Result<net::HttpReply, S3Error> send(const S3Request& request, const Route& route);
  Route route_of(const std::string& bucket);
  void remember(const std::string& bucket, const Route& route);
  Connection take(const net::HttpEndpoint& endpoint);  // null: stopped
  void give_back(Connection connection);

  const S3Service service_;
  os::Mutex mutex_;
  std::condition_variable stopped_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::vector<Connection> idle_ GUARDED_BY(mutex_);
  std::set<net::HttpClient*> busy_ GUARDED_BY(mutex_);
  std::map<std::string, Route> routes_ GUARDED_BY(mutex_);  // of buckets that the service has redirected
};

}  // namespace stator::archive
