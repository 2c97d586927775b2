// ServiceClient: calls the DynamoDB API over HTTP. It signs requests, retries them, and moves on to the next
// endpoint when one fails. Blocking; one thread at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "client/cluster_api.h"
#include "client/remote_server.h"
#include "net/client/request_signer.h"

namespace stator::client {

class ServiceClient final : public ClusterApi {
 public:
  explicit ServiceClient(const Server& server, Retries retries = Retries::kAll, std::stop_token stop = {});

  // All attempts have one invocation id, so Stator carries out a write once, and a late attempt undoes no later write.
  model::Result<std::string, ServiceError> call(std::string_view operation, std::string_view body) override;
  // The same, for a caller that needs longer pauses. `before_retry` may block, and may be null.
  model::Result<std::string, ServiceError> call(std::string_view operation, std::string_view body,
                                                const std::function<void()>& before_retry);
  RetryPolicy retry_policy() const override;
  void report_wait(const std::string& reason) override;
  // One request to the current endpoint, whatever its status. The error says why there is no answer.
  model::Result<net::HttpReply, std::string> call_once(std::string_view operation, std::string_view body,
                                                       std::chrono::milliseconds timeout, const std::string& invocation = {});
  // Why the last call_once() had no answer.
  net::HttpFault last_fault() const { return last_fault_; }
  // The Date header of the last response; empty if it had none.
  const std::string& last_date() const { return last_date_; }
  // By how many seconds this machine's clock is ahead of the server's; 0 if it is not, or the server does not say. A consumer
  // that starts at a time in the server's future would skip records.
  double measure_clock_lead();
  // Whether the server says that it encrypts its data. Fails if it does not respond.
  model::Result<bool, ServiceError> encrypts_data();

 private:
  ServiceError error_of(const model::Result<net::HttpReply, std::string>& reply) const;

  std::vector<std::unique_ptr<net::HttpClient>> nodes_;
  const std::unique_ptr<net::HttpClient> streams_;  // null if the nodes serve streams too
  const Server server_;
  const Retries retries_;
  size_t current_ = 0;  // the node of the last request
  net::HttpFault last_fault_ = {};
  std::string last_date_;
  std::string wait_reason_;  // as last reported
  bool could_sign_ = true;   // the last request
  // Why requests carry placeholder keys. Their source may be slow to fail, so it is asked again only if the server refuses these.
  std::string signing_error_;
  const std::stop_token stop_;
  const std::stop_callback<std::function<void()>> cancel_;  // destroyed first: it uses nodes_
};

}  // namespace stator::client
