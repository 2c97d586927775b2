// DescribeLimits: the account's quotas, which Stator does not enforce. Answered from the request alone.
// Source: API_DescribeLimits. Pure.
#include "api/operations/tables/table_operations.h"

namespace stator::api {
namespace {

constexpr Shape kInput = structure_of("DescribeLimitsInput", {});

Result<Answer> evaluate_describe_limits(const Request&) {
  // The service's default quotas.
  return Answer(StaticAnswer{R"({"AccountMaxReadCapacityUnits":80000,"AccountMaxWriteCapacityUnits":80000,)"
                             R"("TableMaxReadCapacityUnits":40000,"TableMaxWriteCapacityUnits":40000})"});
}

}  // namespace

constinit const StaticFunction kDescribeLimits("DescribeLimits", kInput, evaluate_describe_limits);

}  // namespace stator::api
