// Decision: all policies that speak of a caller and a resource, in one yes or no. Source: IAM's "Policy evaluation logic", within
// one account. Pure.
//
//   a Deny anywhere ─▶ no
//   an Allow of the caller's policies or of the resource's ─▶ inside his boundary and the session's policy? ─▶ yes
//   (a resource's policy that names the caller himself needs neither)
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/access/identity.h"
#include "api/access/policy/policy.h"

namespace stator::access {

struct Decision {
  enum class Reason : uint8_t {
    kAllowed,
    kDenied,       // by the statement
    kNotAllowed,   // by no policy of the kind
    kUnreadable,   // a policy of the caller's can't be read
    kTooMuchWork,  // the evaluation was given up (policy::Work)
  };
  enum class Kind : uint8_t { kIdentity, kResource, kBoundary, kSession };
  Reason reason = Reason::kNotAllowed;
  Kind kind = Kind::kIdentity;
  // Who decided; null: nobody's statement did. Valid as long as the caller and the resource's policy.
  const policy::Statement* statement = nullptr;
  const std::string* policy = nullptr;  // its name; null: the session's
  bool allowed() const { return reason == Reason::kAllowed; }
};

// `resource_policy`: null where the resource has none. `question.caller` is filled in.
Decision decide(const Caller& caller, const policy::Question& question, const NamedPolicy* resource_policy);

// "no identity-based policy allows the dynamodb:PutItem action", "an explicit deny in ...": what a refusal gives as its cause.
std::string cause_of(const Decision& decision, std::string_view action);
// The text of an AccessDeniedException.
std::string refusal_text(const Caller& caller, std::string_view action, std::string_view resource, const Decision& decision);

}  // namespace stator::access
