// NodeApi: calls the API inside the server, without HTTP: for consumers that the cluster itself runs. One thread at a time.
#pragma once

#include <cstdint>

#include "api/operation.h"
#include "client/cluster_api.h"
#include "net/gateway/dispatcher.h"
#include "net/gateway/request_id.h"

namespace stator::client {

class NodeApi final : public ClusterApi {
 public:
  // `dispatcher` outlives it. Responses name `region`, or the default one if that is empty.
  NodeApi(net::Dispatcher& dispatcher, std::stop_token stop, const std::string& region = {});
  // Of the API's operations those that no statement is, and those between nodes.
  model::Result<std::string, ServiceError> call(std::string_view operation, std::string_view body) override;
  model::Result<std::string, ServiceError> call_internal(const api::TypedCall& call) override;
  RetryPolicy retry_policy() const override { return RetryPolicy(Retries::kAll, stop_); }

 private:
  // Dispatches one attempt, and returns its request.
  using Send = std::function<api::RequestPtr(net::CallContext, net::Done)>;

  model::Result<std::string, ServiceError> call_with_retries(const Send& send);
  // The answer as JSON.
  api::Result<std::string> attempt(const Send& send, const net::RequestIdBytes& id, bool repeated);

  net::Dispatcher& dispatcher_;
  const std::stop_token stop_;
  const std::string region_;
  net::RequestIds ids_;
};

}  // namespace stator::client
