// The order of the service: denials first, whoever says them.
#include "api/access/decision.h"

#include "api/operations/shared/records.h"

namespace stator::access {
namespace {

using policy::Finding;
using Kind = Decision::Kind;
using Reason = Decision::Reason;

std::string_view kind_name(Kind kind) {
  switch (kind) {
    case Kind::kIdentity:
      return "identity-based policy";
    case Kind::kResource:
      return "resource-based policy";
    case Kind::kBoundary:
      return "permissions boundary";
    case Kind::kSession:
      return "session policy";
  }
  return "policy";
}

}  // namespace

Decision decide(const Caller& caller, const policy::Question& asked, const NamedPolicy* resource_policy) {
  const Identity& identity = *caller.identity;
  const policy::Caller named{kAccount, caller.arn, identity.role ? std::string_view(identity.arn) : std::string_view()};
  const policy::Question question{asked.action, asked.resource, asked.context, &named, asked.other_region};
  if (identity.unreadable || (resource_policy != nullptr && resource_policy->policy == nullptr && !identity.root))
    return {Reason::kUnreadable, identity.unreadable ? Kind::kIdentity : Kind::kResource};

  Decision allowed;  // by an identity-based policy
  for (const NamedPolicy& one : identity.policies) {
    const Finding finding = one.policy->examine(question);
    if (finding.denied != nullptr) return {Reason::kDenied, Kind::kIdentity, finding.denied, &one.name};
    if (finding.allowed != nullptr && !allowed.allowed())
      allowed = {Reason::kAllowed, Kind::kIdentity, finding.allowed, &one.name};
  }
  bool within_boundaries = true;
  for (const NamedPolicy& boundary : identity.boundaries) {
    const Finding finding = boundary.policy->examine(question);
    if (finding.denied != nullptr) return {Reason::kDenied, Kind::kBoundary, finding.denied, &boundary.name};
    within_boundaries = within_boundaries && finding.allowed != nullptr;
  }
  Finding session, resource;
  if (caller.session_policy) session = caller.session_policy->examine(question);
  if (session.denied != nullptr) return {Reason::kDenied, Kind::kSession, session.denied, nullptr};
  if (resource_policy != nullptr && resource_policy->policy != nullptr) resource = resource_policy->policy->examine(question);
  if (resource.denied != nullptr) return {Reason::kDenied, Kind::kResource, resource.denied, &resource_policy->name};
  if (question.context.work().is_over_limit()) return {Reason::kTooMuchWork};

  if (identity.root && caller.session_policy == nullptr) return {Reason::kAllowed, Kind::kIdentity};
  if (resource.naming == policy::Naming::kItself)
    return {Reason::kAllowed, Kind::kResource, resource.allowed, &resource_policy->name};
  if (identity.root) allowed = {Reason::kAllowed, Kind::kIdentity};
  // One that names the account leaves it to the account's own policies.
  if (!allowed.allowed() && resource.naming > policy::Naming::kAccount)
    allowed = {Reason::kAllowed, Kind::kResource, resource.allowed, &resource_policy->name};
  if (!allowed.allowed()) return {Reason::kNotAllowed, Kind::kIdentity};
  if (!within_boundaries) return {Reason::kNotAllowed, Kind::kBoundary};
  if (caller.session_policy && session.allowed == nullptr) return {Reason::kNotAllowed, Kind::kSession};
  return allowed;
}

std::string cause_of(const Decision& decision, std::string_view action) {
  const std::string kind(kind_name(decision.kind));
  switch (decision.reason) {
    case Reason::kAllowed:
      return "allowed by an " + kind;
    case Reason::kDenied:
      return "with an explicit deny in " + std::string(decision.kind == Kind::kIdentity ? "an " : "a ") + kind;
    case Reason::kNotAllowed:
      return "because no " + kind + " allows the " + std::string(action) + " action";
    case Reason::kUnreadable:
      return "because a policy cannot be read: put it again";
    case Reason::kTooMuchWork:
      return "because the policies need too many comparisons for this request: use fewer wildcards, or a smaller request";
  }
  return {};
}

std::string refusal_text(const Caller& caller, std::string_view action, std::string_view resource, const Decision& decision) {
  std::string out = "User: " + caller.arn + " is not authorized to perform: ";
  return out.append(action).append(" on resource: ").append(resource).append(" ").append(cause_of(decision, action));
}

}  // namespace stator::access
