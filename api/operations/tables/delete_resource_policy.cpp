// DeleteResourcePolicy. Pure.
#include "api/operations/tables/delete_resource_policy.h"

#include "api/operations/shared/common.h"
#include "api/operations/shared/resource_policy.h"
#include "api/operations/shared/static_answer.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

constexpr Shape kDeleteResourcePolicyRevisionId = string_of("PolicyRevisionId", {1, 255});
constexpr Member kDeleteResourcePolicyMembers[] = {
    {"ResourceArn", &shapes::kResourceArnString, kRequired},
    {"ExpectedRevisionId", &kDeleteResourcePolicyRevisionId},
};
constexpr Shape kDeleteResourcePolicyInput = structure_of("DeleteResourcePolicyInput", kDeleteResourcePolicyMembers);

}  // namespace

constinit const DeleteResourcePolicy kDeleteResourcePolicy;

const Shape& DeleteResourcePolicy::input() const { return kDeleteResourcePolicyInput; }

Result<std::shared_ptr<Request>> DeleteResourcePolicy::read(const json::Value& body) const {
  auto request = std::make_shared<ResourcePolicyRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  request->expected = read_text(body, "ExpectedRevisionId").value_or("");
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation DeleteResourcePolicy::evaluate(const TableView& tables, const Request& request, model::Stamp stamp) const {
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

void DeleteResourcePolicy::write_answer(const Request&, const Answer& answer, json::Writer& out) const {
  write_static_answer(answer, out);
}

}  // namespace stator::api
