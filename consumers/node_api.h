// NodeApi: calls the API inside the server, without HTTP: for consumers that the cluster itself runs. One thread at a time.
#pragma once

#include <cstdint>

#include "api/operation.h"
#include "consumers/cluster_api.h"
#include "net/gateway/dispatcher.h"
#include "net/gateway/request_id.h"

namespace stator::consumers {

class NodeApi final : public ClusterApi {
 public:
  // `dispatcher` outlives it. Responses name `region`, or the default one if that is empty.
  NodeApi(net::Dispatcher& dispatcher, std::stop_token stop, const std::string& region = {});
  // Of the API's operations those that no statement is, and those between nodes.
  model::Result<std::string, ServiceError> call(std::string_view operation, std::string_view body) override;

 private:
  // The answer as JSON.
  api::Result<std::string> attempt(const api::Operation& operation, std::string_view body, const net::RequestIdBytes& id,
                                   bool repeated);

  net::Dispatcher& dispatcher_;
  const std::stop_token stop_;
  const std::string region_;
  net::RequestIds ids_;
};

}  // namespace stator::consumers
