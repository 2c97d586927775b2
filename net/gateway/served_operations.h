// ServedOperations: finds the operation of an X-Amz-Target, with its metrics and its access rule. Constant after construction.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>

#include "api/access/rule.h"
#include "model/work.h"
#include "monitoring/metrics.h"
#include "net/gateway/gateway_options.h"

namespace stator::net {

struct ServedOperation {
  const api::Operation* operation;
  monitoring::OperationMetrics metrics;
  const access::Rule* rule;  // null in tests only: then no user may call it
  monitoring::RequestCounts::OperationId counted_as;
  bool is_search;
  bool client_work;  // background work gives way to it
};

class ServedOperations {
 public:
  // What a request's target says.
  struct Target {
    const ServedOperation* served = nullptr;           // null: there is no such operation, ...
    std::string_view service = {};                     // that it is signed for
    std::optional<api::Error> unknown = std::nullopt;  // ... and this is what the client is told
  };

  ServedOperations(const GatewayOptions& options, monitoring::Metrics& metrics);

  Target find(std::string_view target) const;

 private:
  using ByName = std::unordered_map<std::string_view, ServedOperation>;
  static ByName index(std::span<const api::Operation* const> operations, monitoring::Metrics& metrics);

  const ByName served_;  // of DynamoDB and its streams
  const ByName own_;     // Stator's own
  const ByName others_;  // of other services
};

}  // namespace stator::net
