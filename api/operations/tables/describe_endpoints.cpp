// DescribeEndpoints: where to send requests: to where this one was sent. Answered from the request alone.
// Source: API_DescribeEndpoints. Pure.
#include "api/operations/tables/table_operations.h"

namespace stator::api {
namespace {

constexpr Shape kInput = structure_of("DescribeEndpointsRequest", {});

// How long clients may use the answer.
constexpr int64_t kCachePeriodMinutes = 1440;

Result<Answer> evaluate_describe_endpoints(const Request& request) {
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("Endpoints").begin_array().begin_object();
  out.key("Address").string(request.host).key("CachePeriodInMinutes").integer(kCachePeriodMinutes);
  out.end_object().end_array().end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const StaticFunction kDescribeEndpoints("DescribeEndpoints", kInput, evaluate_describe_endpoints);

}  // namespace stator::api
