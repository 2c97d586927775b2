// Who may be asked about: users and roles, and callers, who are one of them or a session of one. Immutable plain values; pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/access/policy/policy.h"
#include "api/access/session.h"

namespace stator::access {

using PolicyPtr = std::shared_ptr<const policy::Policy>;

struct NamedPolicy {
  std::string name;  // "user/alice/orders", as `stator policy list` has it
  PolicyPtr policy;
};

struct Identity {
  std::string name;
  std::string id;       // "AIDA...", "AROA..."
  std::string arn;      // "arn:aws:iam::000000000000:user/alice"
  int64_t created = 0;  // seconds since 1970
  bool root = false;
  bool role = false;
  bool disabled = false;
  std::vector<NamedPolicy> policies;  // its own and its groups'
  // Where one of them could not be read. It might have denied something, so that nothing is allowed.
  bool unreadable = false;
  std::vector<NamedPolicy> boundaries;  // its own and its groups': each of them limits it
  PolicyPtr trust;                      // a role's
};

struct Caller {
  std::shared_ptr<const Identity> identity;
  std::string access_key;
  std::string arn;           // of the session, where it is one of a role; else the identity's
  std::string user_id;       // "AROA...:SESSION", "AIDA..."
  PolicyPtr session_policy;  // null: none
  Session origin;            // what all of this follows from (caller.h)

  bool is_temporary() const { return origin.issued != 0; }
};

}  // namespace stator::access
