// DeleteResourcePolicy: takes a resource's policy away. Source: API_DeleteResourcePolicy. Pure.
#include "api/operations/tables/table_operations.h"

#include "api/operations/shared/common.h"
#include "api/operations/shared/resource_policy.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

constexpr Shape kDeleteResourcePolicyRevisionId = string_of("PolicyRevisionId", {1, 255});
constexpr Member kDeleteResourcePolicyMembers[] = {
    {"ResourceArn", &shapes::kResourceArnString, kRequired},
    {"ExpectedRevisionId", &kDeleteResourcePolicyRevisionId},
};
constexpr Shape kDeleteResourcePolicyInput = structure_of("DeleteResourcePolicyInput", kDeleteResourcePolicyMembers);

Result<std::shared_ptr<Request>> read_delete_resource_policy(const json::Value& body) {
  auto request = std::make_shared<ResourcePolicyRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  request->expected = read_text(body, "ExpectedRevisionId").value_or("");
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_delete_resource_policy(const TableView& tables, const Request& request, model::Stamp stamp) {
  const ResourcePolicyRequest& asked_for = static_cast<const ResourcePolicyRequest&>(request);
  if (auto found = find_policy_resource(tables, asked_for); !found) return found.error();
  const std::string name = policy_document_name(asked_for);
  const auto before = find_resource_policy(tables, name);
  if (auto fits = check_policy_revision(asked_for, before); !fits) return fits.error();
  if (!before) return Answer(StaticAnswer{"{}"});
  if (!has_policy(before)) return Answer(StaticAnswer{policy_revision_answer(before->revision)});
  Effects effects;
  effects.documents.push_back(resource_policy_change(name, "", stamp));
  effects.answer = StaticAnswer{policy_revision_answer(before->revision)};
  return effects;
}

}  // namespace

constinit const RecordOperation kDeleteResourcePolicy("DeleteResourcePolicy", kDeleteResourcePolicyInput, true,
                                                      read_delete_resource_policy, evaluate_delete_resource_policy);

}  // namespace stator::api
