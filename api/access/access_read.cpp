// Lists are documents with their names, but for what is secret. A test decides as a request's check does
// (api/access/authorize.h).
#include "api/access/access_read.h"

#include <algorithm>
#include <map>

#include "api/access/authorize.h"
#include "api/access/command.h"
#include "api/access/directory.h"
#include "api/access/encryption_key_commands.h"
#include "api/access/policy/timestamps.h"
#include "model/text.h"

namespace stator::api {
namespace {

using model::DocumentKind;

// Each entry: `write` adds its members behind the name.
template <class Write>
std::string listed(const TableView& tables, DocumentKind kind, const Write& write) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Entries").begin_array();
  tables.list_documents(kind, {}, [&](const std::string& name, const std::string& value) {
    write(name, value, out);
    return true;
  });
  out.end_array().end_object();
  return text;
}

std::string list_users(const TableView& tables) {
  return listed(tables, DocumentKind::kUser, [](const std::string& name, const std::string& value, json::Writer& out) {
    const auto user = access::decode_user(value).value_or(access::UserRecord{});
    out.begin_object().key("Name").string(name).key("Arn").string(access::principal_arn("user", name));
    out.key("Id").string(user.id).key("Created").string(policy::iso_time(user.created)).key("Disabled").boolean(user.disabled);
    out.key("Groups").begin_array();
    for (const std::string& group : user.groups) out.string(group);
    out.end_array().end_object();
  });
}

std::string list_keys(const TableView& tables, const std::string& user) {
  return listed(tables, DocumentKind::kAccessKey, [&](const std::string& name, const std::string& value, json::Writer& out) {
    const auto key = access::decode_key(value).value_or(access::KeyRecord{});
    if (!access::is_key_of_user(name) || (!user.empty() && key.user != user)) return;
    out.begin_object().key("AccessKeyId").string(name).key("User").string(key.user);
    out.key("Created").string(policy::iso_time(key.created)).key("Disabled").boolean(key.disabled).end_object();
  });
}

std::string list_policies(const TableView& tables, const std::string& owner) {
  return listed(tables, DocumentKind::kPolicy, [&](const std::string& name, const std::string& value, json::Writer& out) {
    if (!owner.empty() && !name.starts_with(owner + "/")) return;
    const auto policy = access::decode_policy(value).value_or(access::PolicyRecord{});
    out.begin_object().key("Name").string(name).key("Boundary").boolean(policy.boundary);
    out.key("Text").string(policy.text).end_object();
  });
}

std::string list_groups(const TableView& tables) {
  std::map<std::string, std::vector<std::string>> members;
  tables.list_documents(DocumentKind::kUser, {}, [&](const std::string& name, const std::string& value) {
    const auto user = access::decode_user(value).value_or(access::UserRecord{});
    for (const std::string& group : user.groups) members[group].push_back(name);
    return true;
  });
  return listed(tables, DocumentKind::kGroup, [&](const std::string& name, const std::string& value, json::Writer& out) {
    const auto group = access::decode_group(value).value_or(access::GroupRecord{});
    out.begin_object().key("Name").string(name).key("Created").string(policy::iso_time(group.created)).key("Users").begin_array();
    for (const std::string& user : members[name]) out.string(user);
    out.end_array().end_object();
  });
}

std::string list_roles(const TableView& tables) {
  return listed(tables, DocumentKind::kRole, [](const std::string& name, const std::string& value, json::Writer& out) {
    const auto role = access::decode_role(value).value_or(access::RoleRecord{});
    out.begin_object().key("Name").string(name).key("Arn").string(access::principal_arn("role", name));
    out.key("Created").string(policy::iso_time(role.created)).key("Trust").string(role.trust).end_object();
  });
}

// The circumstances of a request that nobody sent: what the command gives, and the caller's own keys.
class TestContext final : public policy::Context {
 public:
  TestContext(const access::CallerContext& caller, const std::vector<std::string>& pairs) : caller_(caller) {
    for (const std::string& pair : pairs) {
      const size_t equals = std::min(pair.find('='), pair.size());
      given_[model::lower_case(pair.substr(0, equals))].push_back(pair.substr(std::min(equals + 1, pair.size())));
    }
  }
  policy::ContextValues find(std::string_view key) const override {
    const bool list = key == "dynamodb:leadingkeys" || key == "dynamodb:attributes" || key == "aws:tagkeys" ||
                      key.ends_with("partitionkeyvalues");
    const auto found = given_.find(key);
    return found == given_.end() ? caller_.find(key) : policy::ContextValues{found->second, list || found->second.size() > 1};
  }

 private:
  const access::CallerContext& caller_;
  std::map<std::string, std::vector<std::string>, std::less<>> given_;
};

Result<access::Caller> caller_of(const access::Directory& directory, const std::string& owner) {
  const bool is_role = owner.starts_with("role/");
  const std::string name = owner.substr(std::min(owner.find('/') + 1, owner.size()));
  access::Caller caller;
  caller.identity = is_role ? directory.find_role(name) : directory.find_user(name);
  if (caller.identity == nullptr) return validation_error("There is no " + std::string(is_role ? "role " : "user ") + name);
  if (caller.identity->disabled) return validation_error("The user " + name + " is disabled, and may do nothing");
  caller.arn = caller.identity->arn;
  caller.user_id = caller.identity->id;
  return caller;
}

Result<std::string> test_policy(const TableView& tables, const AccessRequest& request, int64_t now) {
  const auto directory = access::Directory::read(
      [&](DocumentKind kind, const TableView::DocumentVisitor& visit) { tables.list_documents(kind, {}, visit); }, {}, nullptr);
  auto caller = caller_of(*directory, request.owner);
  if (!caller) return Failure(caller.error());
  const access::Circumstances circumstances{"127.0.0.1", "", "us-east-1", now, false};
  const access::CallerContext general(*caller, circumstances);
  const TestContext context(general, request.context);
  const std::string action = request.action.find(':') == std::string::npos ? "dynamodb:" + request.action : request.action;
  const access::Decision decision =
      access::decide(*caller, {action, request.resource, context}, directory->resource_policy(request.resource));
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Allowed").boolean(decision.allowed()).key("Cause").string(access::cause_of(decision, action));
  if (decision.policy != nullptr) out.key("Policy").string(*decision.policy);
  if (decision.statement != nullptr) {
    out.key("Statement").integer(decision.statement->number);
    if (!decision.statement->sid.empty()) out.key("Sid").string(decision.statement->sid);
  }
  out.end_object();
  return text;
}

Evaluation evaluate_access_read(const TableView& tables, const Request& request, model::Stamp stamp) {
  const AccessRequest& asked = access_request(request);
  if (asked.command == "ListUsers") return Answer(StaticAnswer{list_users(tables)});
  if (asked.command == "ListKeys") return Answer(StaticAnswer{list_keys(tables, asked.owner)});
  if (asked.command == "ListPolicies") return Answer(StaticAnswer{list_policies(tables, asked.owner)});
  if (asked.command == "ListGroups") return Answer(StaticAnswer{list_groups(tables)});
  if (asked.command == "ListRoles") return Answer(StaticAnswer{list_roles(tables)});
  if (asked.command == "ListEncryptionKeys") return Answer(StaticAnswer{list_encryption_keys(tables, asked, stamp)});
  if (asked.command != "TestPolicy") return validation_error("There is no command " + asked.command).error;
  auto tested = test_policy(tables, asked, static_cast<int64_t>(stamp.micros / 1'000'000));
  if (!tested) return tested.error();
  return Answer(StaticAnswer{std::move(*tested)});
}

}  // namespace

constinit const RecordOperation kAccessRead("AccessRead", kAccessInput, false, read_access, evaluate_access_read);

}  // namespace stator::api
