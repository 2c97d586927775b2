// The target prefixes of the services.
#include "net/gateway/served_operations.h"

#include "api/registry/internal_operations.h"
#include "api/registry/registered_operation.h"
#include "api/scaling/scaling_operations.h"
#include "net/gateway/request_kinds.h"

namespace stator::net {
namespace {

// All services answer on one port.
constexpr std::string_view kTargetPrefix = "DynamoDB_20120810.";
constexpr std::string_view kStreamsTargetPrefix = "DynamoDBStreams_20120810.";

// Empty where the target does not begin with the prefix.
std::string_view after_prefix(std::string_view prefix, std::string_view target) {
  return target.starts_with(prefix) ? target.substr(prefix.size()) : std::string_view();
}

}  // namespace

ServedOperations::ServedOperations(const GatewayOptions& options, monitoring::Metrics& metrics)
    : served_(index(options.operations, metrics)),
      own_(index(options.own_operations, metrics)),
      others_(index(options.other_services, metrics)) {}

ServedOperations::ByName ServedOperations::index(std::span<const api::Operation* const> operations,
                                                 monitoring::Metrics& metrics) {
  ByName served;
  for (const api::Operation* operation : operations) {
    const std::string_view name = operation->name();
    const api::OperationProperties* properties = api::find_properties(*operation);  // null in tests only
    const bool client_work = properties != nullptr && properties->counts_as_client && is_on_items(*operation);
    served.emplace(name, ServedOperation{operation, metrics.operation(name), api::find_access_rule(*operation),
                                         metrics.requests().add_operation(name, is_on_items(*operation)),
                                         properties != nullptr && properties->work == model::WorkClass::kSearch, client_work});
  }
  return served;
}

ServedOperations::Target ServedOperations::find(std::string_view target) const {
  if (const std::string_view service = api::other_service_of(target); !service.empty()) {
    const auto served = others_.find(target);
    if (served != others_.end()) return {&served->second, service};
    if (target.starts_with(api::kScalingTargetPrefix)) return {nullptr, {}, api::no_such_scaling_operation(target).error};
  }
  const bool of_streams = target.starts_with(kStreamsTargetPrefix);
  const bool own = target.starts_with(api::kOwnTargetPrefix);
  const auto name = after_prefix(own ? api::kOwnTargetPrefix : of_streams ? kStreamsTargetPrefix : kTargetPrefix, target);
  const ByName& operations = own ? own_ : served_;
  const auto served = operations.find(name);
  if (served != operations.end() && served->second.operation->of_streams() == of_streams) return {&served->second, "dynamodb"};
  return {nullptr, {}, api::unknown_operation().error};
}

}  // namespace stator::net
