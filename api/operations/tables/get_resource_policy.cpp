// GetResourcePolicy. Pure.
#include "api/operations/tables/get_resource_policy.h"

#include "api/operations/shared/resource_policy.h"
#include "api/operations/shared/static_answer.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"ResourceArn", &kResourceArnString, kRequired},
};
constexpr Shape kInput = structure_of("GetResourcePolicyInput", kMembers);

}  // namespace

constinit const GetResourcePolicy kGetResourcePolicy;

const Shape& GetResourcePolicy::input() const { return kInput; }

Result<std::shared_ptr<Request>> GetResourcePolicy::read(const json::Value& body) const {
  auto request = std::make_shared<ResourcePolicyRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation GetResourcePolicy::evaluate(const TableView& tables, const Request& request, model::Stamp) const {
  const auto& asked = static_cast<const ResourcePolicyRequest&>(request);
  if (auto found = find_policy_resource(tables, asked); !found) return found.error();
  const auto policy = find_resource_policy(tables, policy_document_name(asked));
  if (!policy || policy->text.empty()) return policy_not_found(asked.arn).error;
  std::string answer;
  json::Writer out(answer);
  out.begin_object().key("Policy").string(policy->text).key("RevisionId").string(std::to_string(policy->revision)).end_object();
  return Answer(StaticAnswer{std::move(answer)});
}

void GetResourcePolicy::write_answer(const Request&, const Answer& answer, json::Writer& out) const {
  write_static_answer(answer, out);
}

}  // namespace stator::api
