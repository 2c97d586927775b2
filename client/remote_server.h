// Server: whom a client calls over HTTP, as whom, and what its connections have learned about the nodes.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/retry_policy.h"
#include "net/client/http_client.h"
#include "net/client/request_signer.h"
#include "os/mutex.h"

namespace stator::client {

// All connections use the same node and leave it together, so that a silent node costs one timeout in all. Thread-safe.
class ServerHealth {
 public:
  using Clock = RetryPolicy::Clock;

  // Returns the index of the node to call, which is below `nodes`.
  size_t current(size_t nodes) const;
  // Moves on from a node that has failed. It is passed over for as long as the failed request took, if there is another node.
  void leave(size_t node, size_t nodes, Clock::time_point sent_at, Clock::time_point now);

  std::atomic<bool> reached = false;  // until then, silence more likely means a wrong address than a failover
  std::atomic<uint64_t> successes = 0;
  std::atomic<uint64_t> outages = 0;  // requests without a response, or with a server error
  std::atomic<Clock::time_point> next_warning_at = Clock::time_point();

 private:
  mutable os::Mutex mutex_;
  size_t current_ GUARDED_BY(mutex_) = 0;
  std::map<size_t, Clock::time_point> avoided_until_ GUARDED_BY(mutex_);
};

struct Server {
  std::vector<net::HttpEndpoint> endpoints;  // of one cluster; at least one
  net::ServerTrust trust;
  api::Credentials credentials;
  std::string region;
  std::function<model::Result<api::Credentials, std::string>()> temporary_credentials = nullptr;  // replaces `credentials`
  std::string credentials_problem = {};           // why `credentials` are placeholders, for a server that refuses them
  std::optional<net::HttpEndpoint> streams = {};  // of DynamoDB Streams, unless `endpoints` serve them too
  std::string side_flag = {};                     // such as "--from", if the command has two servers
  bool is_aws = false;
  RetryPolicy::Warn warn = nullptr;
  std::shared_ptr<ServerHealth> health = std::make_shared<ServerHealth>();  // shared by all copies

  // For one request. May block while keys are renewed.
  model::Result<net::RequestSigner, std::string> signer() const;
  // For when signer() fails: placeholder keys, which a server without --auth accepts. Returns nothing for AWS itself.
  std::optional<net::RequestSigner> placeholder_signer() const;
};

// Whether the body of an error response says that the server does not know the request's access key.
bool refuses_access_key(const std::string& body);

// Returns the scheme, host and port.
std::string origin_url(const net::HttpEndpoint& endpoint);

// What to add to the `error` of a call that failed with `fault`, if the server has never answered. May be empty.
std::string connection_advice(net::HttpFault fault, const std::string& error, const char* address_flag = "--endpoint-url");

}  // namespace stator::client
