// The operations beside DynamoDB's: those that nodes ask of each other, which no client can call, and those of Stator's own,
// which its command line calls with a target prefix of their own. Pure.
#pragma once

#include <span>
#include <string_view>

#include "api/operation.h"

namespace stator::api {

// Null where the name is none of them.
const Operation* find_internal_operation(std::string_view name);

// Those that clients can call.
inline constexpr std::string_view kOwnTargetPrefix = "Stator_20261224.";
std::span<const Operation* const> own_operations();
// Those of Application Auto Scaling (api/scaling/scaling_operations.h) and KMS. Their names are whole targets.
std::span<const Operation* const> other_services();
// The service that a request with this target is signed for; empty if it is none of those.
std::string_view other_service_of(std::string_view target);

}  // namespace stator::api
