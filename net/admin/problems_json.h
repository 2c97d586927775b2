// Problems (monitoring/problems.h) as JSON, for /problems, /cluster and `stator cluster status`. Pure.
#pragma once

#include <optional>
#include <string>

#include "api/record_codec.h"
#include "monitoring/problems.h"

namespace stator::net {

// An array.
std::string problems_json(const monitoring::Problems& problems);
// The field "problems" of a response. Nothing if the node's version does not report them.
std::optional<monitoring::Problems> read_problems(const api::json::Value& answer);
void problem_fields(api::json::Fields& field, monitoring::Problem& problem);

}  // namespace stator::net
