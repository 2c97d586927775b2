// ClusterApi: calls the API of a cluster, over HTTP (service_client.h) or inside the server (node_api.h). The calls block, and
// retry as retry_policy.h says. One thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "client/retry_policy.h"
#include "model/result.h"

namespace stator::api {
struct TypedCall;
}

namespace stator::client {

class ClusterApi {
 public:
  virtual ~ClusterApi() = default;
  // The body of the answer. A write may have been done twice where the first answer was lost.
  virtual model::Result<std::string, ServiceError> call(std::string_view operation, std::string_view body) = 0;
  // The same for an internal operation, which only the server itself can call.
  virtual model::Result<std::string, ServiceError> call_internal(const api::TypedCall& /*call*/) {
    return model::Failure(ServiceError{"UnknownOperationException", "Clients cannot call internal operations"});
  }
  // For a caller that has to repeat a successful call, such as a batch with unprocessed items.
  virtual RetryPolicy retry_policy() const { return RetryPolicy(Retries::kAll); }
  // Whoever polls a job passes on the FailureMessage of each description, even if it is empty. A command shows each new one.
  virtual void report_wait(const std::string& /*reason*/) {}
};

// A new one. Its calls fail once the token says so: at once, or as soon as they can.
using Connect = std::function<std::unique_ptr<ClusterApi>(std::stop_token)>;

}  // namespace stator::client
