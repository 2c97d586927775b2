// ServiceClient: the command line's client of the DynamoDB API. It signs requests, retries them, and moves on to the next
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

#include "cli/client/server.h"
#include "consumers/cluster_api.h"
#include "net/client/request_signer.h"

namespace stator::cli {

enum class Retries : uint8_t {
  kRejected,  // a few times, and only what was not carried out: for requests that must not run twice
  kAll,       // for 15 seconds, also after a lost answer; but not if the first call reaches no endpoint
  kAlways,    // the same even then: for consumers, which may start before their cluster
};

class ServiceClient final : public consumers::ClusterApi {
 public:
  explicit ServiceClient(const Server& server, Retries retries = Retries::kAll, std::stop_token stop = {});

  // The answer's JSON.
  model::Result<std::string, api::ServiceError> call(std::string_view operation, std::string_view body) override;
  // Repeats the last call() under its invocation id, so that an earlier attempt that reaches Stator late undoes no later write.
  model::Result<std::string, api::ServiceError> call_again(std::string_view operation, std::string_view body);
  // One request to the current endpoint, whatever its status. The error says why there is no answer.
  model::Result<net::HttpReply, std::string> call_once(std::string_view operation, std::string_view body,
                                                       std::chrono::milliseconds timeout, const std::string& invocation = {});
  // The HTTP status of the last request; 0: there was no answer.
  int last_status() const { return last_status_; }
  // Why the last call_once() had no answer.
  net::HttpFault last_fault() const { return last_fault_; }
  // By how many seconds this machine's clock is ahead of the server's; 0 if it is not, or the server does not say. A consumer
  // that starts at a time in the server's future would skip records.
  double measure_clock_lead();

 private:
  std::vector<std::unique_ptr<net::HttpClient>> nodes_;
  const std::unique_ptr<net::HttpClient> streams_;  // null if the nodes serve streams too
  const Server server_;
  const Retries retries_;
  std::string invocation_;  // of the last call()
  size_t current_ = 0;
  int last_status_ = 0;
  net::HttpFault last_fault_ = {};
  bool could_sign_ = true;  // the last request
  // Why requests carry placeholder keys. Their source may be slow to fail, so it is asked again only if the server refuses these.
  std::string signing_error_;
  bool has_answered_ = false;
  const std::stop_token stop_;
  const std::stop_callback<std::function<void()>> cancel_;  // destroyed first: it uses nodes_
};

}  // namespace stator::cli
