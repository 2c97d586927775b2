// The members of commands on users, keys, groups, roles, policies and encryption keys, as the admin port takes them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "api/operation.h"
#include "api/shapes/shape.h"

namespace stator::api {

struct AccessRequest : Request {
  std::string command;                  // "AddUser"
  std::string name;                     // of what it is about: "alice"; of a policy "orders"; of a key its id
  std::string owner;                    // of a policy or a key: "user/alice", "alice"
  std::string id;                       // of what is made: "AIDA...", "AKIA..."
  std::string text;                     // a policy
  std::string sealed, sealed_sessions;  // secrets of a new key, and of sessions where there is none yet
  std::string action, resource;         // TestPolicy
  std::vector<std::string> context;     // "aws:SourceIp=10.0.0.1"
  std::string client_region;            // for ARNs, since the admin port has no signature that names one
  bool flag = false;                    // a boundary; disabled
  std::optional<int64_t> days;          // that an encryption key waits before it goes
};

extern const Shape kAccessInput;
Result<std::shared_ptr<Request>> read_access(const json::Value& body);
inline const AccessRequest& access_request(const Request& request) { return static_cast<const AccessRequest&>(request); }

}  // namespace stator::api
