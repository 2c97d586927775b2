// PutResourcePolicy: says who may use a table or a stream, beside what users are allowed. Source: API_PutResourcePolicy. Pure.
#include "api/operations/tables/table_operations.h"

#include "api/operations/shared/common.h"
#include "api/operations/shared/resource_policy.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using model::DocumentId;
using model::DocumentKind;

constexpr Shape kPutResourcePolicyRevisionId = string_of("PolicyRevisionId", {1, 255});
constexpr Shape kConfirm = boolean_of("ConfirmRemoveSelfResourceAccess");
constexpr Member kPutResourcePolicyMembers[] = {
    {"ResourceArn", &shapes::kResourceArnString, kRequired},
    {"Policy", &shapes::kResourcePolicy, kRequired},
    {"ExpectedRevisionId", &kPutResourcePolicyRevisionId},
    {"ConfirmRemoveSelfResourceAccess", &kConfirm},
};
constexpr Shape kPutResourcePolicyInput = structure_of("PutResourcePolicyInput", kPutResourcePolicyMembers);

Result<std::shared_ptr<Request>> read_put_resource_policy(const json::Value& body) {
  auto request = std::make_shared<ResourcePolicyRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  auto policy = canonical_policy(*read_text(body, "Policy"), request->label.empty() ? PolicyOwner::kTable : PolicyOwner::kStream);
  if (!policy) return Failure(policy.error());
  request->policy = std::move(*policy);
  request->expected = read_text(body, "ExpectedRevisionId").value_or("");
  request->confirmed = read_boolean(body, "ConfirmRemoveSelfResourceAccess", false);
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_put_resource_policy(const TableView& tables, const Request& request, model::Stamp stamp) {
  const ResourcePolicyRequest& put = static_cast<const ResourcePolicyRequest&>(request);
  if (auto found = find_policy_resource(tables, put); !found) return found.error();
  const std::string name = policy_document_name(put);
  const auto before = find_resource_policy(tables, name);
  const bool same = before && before->text == put.policy;
  if (!same) {
    if (auto fits = check_policy_revision(put, before); !fits) return fits.error();
  }
  Effects effects;
  effects.answer = StaticAnswer{policy_revision_answer(same ? before->revision : stamp.micros / 1'000)};
  if (same) {
    effects.documents.push_back({DocumentId{DocumentKind::kResourcePolicy, name}, access::encode(*before)});
  } else {
    effects.documents.push_back(resource_policy_change(name, put.policy, stamp));
  }
  return effects;
}

}  // namespace

constinit const RecordOperation kPutResourcePolicy("PutResourcePolicy", kPutResourcePolicyInput, true, read_put_resource_policy,
                                                   evaluate_put_resource_policy);

}  // namespace stator::api
