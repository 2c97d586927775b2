// DescribeKey of KMS, for the key alias/aws/dynamodb only. Terraform and OpenTofu ask for it whenever they read a replica, to
// tell a table's default key from one that the user chose. Pure.
#pragma once

#include <string_view>

#include "api/operations/shared/static_answer.h"

namespace stator::api {

inline constexpr std::string_view kKmsTargetPrefix = "TrentService.";

extern const StaticFunction kDescribeKey;

}  // namespace stator::api
