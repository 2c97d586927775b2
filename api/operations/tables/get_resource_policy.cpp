// GetResourcePolicy: evaluated by any fresh replica of group 0. Source: API_GetResourcePolicy. Pure.
#include "api/operations/shared/tags.h"
#include "api/operations/tables/table_operations.h"

#include "api/operations/shared/resource_policy.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"ResourceArn", &kResourceArnString, kRequired},
};
constexpr Shape kInput = structure_of("GetResourcePolicyInput", kMembers);

Result<std::shared_ptr<Request>> read_get_resource_policy(const json::Value& body) {
  auto request = std::make_shared<ResourcePolicyRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_get_resource_policy(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const ResourcePolicyRequest&>(request);
  if (auto found = find_policy_resource(tables, asked); !found) return found.error();
  const auto policy = find_resource_policy(tables, policy_document_name(asked));
  if (!policy || policy->text.empty()) return policy_not_found(asked.arn).error;
  std::string answer;
  json::Writer out(answer);
  out.begin_object().key("Policy").string(policy->text).key("RevisionId").string(std::to_string(policy->revision)).end_object();
  return Answer(StaticAnswer{std::move(answer)});
}

}  // namespace

constinit const RecordOperation kGetResourcePolicy("GetResourcePolicy", kInput, false, read_get_resource_policy,
                                                   evaluate_get_resource_policy);

}  // namespace stator::api
