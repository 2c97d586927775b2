// An entry of the registry: an operation that clients can call, with what it needs to be allowed. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "api/access/rule.h"
#include "api/operation.h"

namespace stator::api {

struct RegisteredOperation {
  const Operation& operation;
  access::Rule rule;  // has no default, so that an entry without one does not compile
};

template <size_t kCount>
constexpr std::array<const Operation*, kCount> operations_of(const RegisteredOperation (&entries)[kCount]) {
  std::array<const Operation*, kCount> operations{};
  for (size_t i = 0; i < kCount; ++i) operations[i] = &entries[i].operation;
  return operations;
}

// Those of DynamoDB and DynamoDB Streams.
std::span<const RegisteredOperation> registered_operations();
// Stator's own, and those of Application Auto Scaling.
std::span<const RegisteredOperation> registered_own_operations();
std::span<const RegisteredOperation> registered_other_services();

// The ways in that are not operations of a JSON API. The other calls of STS need a signature and no permission, as on AWS.
struct RegisteredRoute {
  std::string_view name;
  access::Rule rule;
};
extern const RegisteredRoute kLiveTailRoute;
std::span<const RegisteredRoute* const> registered_routes();

// Null for an operation that only nodes call.
const access::Rule* find_access_rule(const Operation& operation);

}  // namespace stator::api
