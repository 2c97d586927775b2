// A command looks at the documents as they are, and says which ones change. What belongs to a user goes with him.
#include "api/access/access_change.h"

#include <algorithm>
#include <array>
#include <optional>

#include "api/access/command.h"
#include "api/access/encryption_key_commands.h"
#include "api/access/policy/policy.h"
#include "api/access/removed_principal.h"
#include "api/operations/shared/records.h"

namespace stator::api {
namespace {

using model::DocumentId;
using model::DocumentKind;

constexpr size_t kNameBytesMax = 64;
constexpr size_t kPolicyNameBytesMax = 128;
constexpr size_t kKeysOfUserMax = 10;
constexpr size_t kGroupsOfUserMax = 10;
constexpr size_t kPoliciesOfOwnerMax = 50;

bool is_name(std::string_view name, size_t most) {
  return !name.empty() && name.size() <= most && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("+=,.@_-").find(c) != std::string_view::npos;
  });
}

// One command under way.
class Change {
 public:
  Change(const TableView& tables, const AccessRequest& request, model::Stamp stamp)
      : tables_(tables), request_(request), stamp_(stamp), now_(stamp.seconds()) {}

  Evaluation run() {
    struct Command {
      std::string_view name;
      Result<void> (Change::*run)();
    };
    static constexpr std::array kCommands{
        Command{"AddUser", &Change::add_user},     Command{"RemoveUser", &Change::remove_user},
        Command{"SetUser", &Change::set_user},     Command{"AddKey", &Change::add_key},
        Command{"RemoveKey", &Change::remove_key}, Command{"SetKey", &Change::set_key},
        Command{"AddGroup", &Change::add_group},   Command{"RemoveGroup", &Change::remove_group},
        Command{"JoinGroup", &Change::join_group}, Command{"LeaveGroup", &Change::leave_group},
        Command{"AddRole", &Change::add_role},     Command{"RemoveRole", &Change::remove_role},
        Command{"PutPolicy", &Change::put_policy}, Command{"RemovePolicy", &Change::remove_policy},
        Command{"ResealKey", &Change::reseal_key}, Command{"StoreAdminTokens", &Change::store_admin_tokens},
    };
    const auto* command = std::ranges::find(kCommands, request_.command, &Command::name);
    if (command == kCommands.end()) return validation_error("There is no command " + request_.command).error;
    if (auto done = (this->*command->run)(); !done) return done.error();
    effects_.answer = StaticAnswer{"{}"};
    return std::move(effects_);
  }

 private:
  const std::string* find(DocumentKind kind, const std::string& name) const { return tables_.document({kind, name}); }
  void put(DocumentKind kind, const std::string& name, std::string value) {
    effects_.documents.push_back({DocumentId{kind, name}, std::move(value)});
  }
  void erase(DocumentKind kind, const std::string& name) { effects_.documents.push_back({DocumentId{kind, name}, std::nullopt}); }

  static Failure missing(std::string_view what, std::string_view name) {
    return validation_error("There is no " + std::string(what) + " " + std::string(name));
  }
  Result<void> check_new(DocumentKind kind, std::string_view what) const {
    if (!is_name(request_.name, kNameBytesMax))
      return validation_error("'" + request_.name +
                              "' is not a valid name: give 1 to 64 letters, digits and any of + = , . @ _ -");
    if (find(kind, request_.name) != nullptr) return validation_error("There is a " + std::string(what) + " " + request_.name);
    return {};
  }
  Result<access::UserRecord> user(const std::string& name) const {
    const std::string* text = find(DocumentKind::kUser, name);
    const auto record = text == nullptr ? std::nullopt : access::decode_user(*text);
    if (!record) return missing("user", name);
    return *record;
  }

  // The policies whose names begin with "user/alice/".
  std::vector<std::string> policies_of(const std::string& owner) const {
    std::vector<std::string> names;
    const std::string prefix = owner + "/";
    tables_.list_documents(DocumentKind::kPolicy, prefix, [&](const std::string& name, const std::string&) {
      if (!name.starts_with(prefix)) return false;
      names.push_back(name);
      return true;
    });
    return names;
  }
  std::vector<std::string> keys_of(const std::string& user) const {
    std::vector<std::string> names;
    tables_.list_documents(DocumentKind::kAccessKey, {}, [&](const std::string& name, const std::string& value) {
      const auto record = access::decode_key(value);
      if (record && access::is_key_of_user(name) && record->user == user) names.push_back(name);
      return true;
    });
    return names;
  }

  Result<void> add_user() {
    if (request_.name == access::kRootUser)
      return validation_error("The user root always exists and may do everything: `stator key create root` creates a key for it");
    if (auto done = check_new(DocumentKind::kUser, "user"); !done) return done;
    put(DocumentKind::kUser, request_.name, access::encode(access::UserRecord{request_.id, now_}));
    return {};
  }
  Result<void> remove_user() {
    const auto known = user(request_.name);
    if (!known) return Failure(known.error());
    effects_.documents = access::forget_principal(tables_, "user", request_.name, known->id, stamp_);
    for (const std::string& name : policies_of("user/" + request_.name)) erase(DocumentKind::kPolicy, name);
    for (const std::string& name : keys_of(request_.name)) erase(DocumentKind::kAccessKey, name);
    erase(DocumentKind::kUser, request_.name);
    return {};
  }
  Result<void> set_user() {
    auto record = user(request_.name);
    if (!record) return Failure(record.error());
    record->disabled = request_.flag;
    put(DocumentKind::kUser, request_.name, access::encode(*record));
    return {};
  }

  Result<void> add_key() {
    if (request_.owner != access::kRootUser) {
      if (auto known = user(request_.owner); !known) return Failure(known.error());
    }
    if (request_.id.empty() || request_.sealed.empty() || find(DocumentKind::kAccessKey, request_.id) != nullptr)
      return validation_error("A new key needs an id of its own and a secret");
    if (keys_of(request_.owner).size() >= kKeysOfUserMax)
      return limit_exceeded(request_.owner + " has " + std::to_string(kKeysOfUserMax) + " keys: remove one first");
    put(DocumentKind::kAccessKey, request_.id, access::encode(access::KeyRecord{request_.owner, request_.sealed, now_}));
    const std::string sessions(access::kSessionsKey);
    if (find(DocumentKind::kAccessKey, sessions) == nullptr)
      put(DocumentKind::kAccessKey, sessions, access::encode(access::KeyRecord{"", request_.sealed_sessions, now_}));
    return {};
  }
  Result<access::KeyRecord> key() const {
    const std::string* text = access::is_key_of_user(request_.name) ? find(DocumentKind::kAccessKey, request_.name) : nullptr;
    const auto record = text == nullptr ? std::nullopt : access::decode_key(*text);
    if (!record) return missing("key", request_.name);
    return *record;
  }
  Result<void> remove_key() {
    if (auto known = key(); !known) return Failure(known.error());
    erase(DocumentKind::kAccessKey, request_.name);
    return {};
  }
  Result<void> set_key() {
    auto record = key();
    if (!record) return Failure(record.error());
    record->disabled = request_.flag;
    put(DocumentKind::kAccessKey, request_.name, access::encode(*record));
    return {};
  }
  // Replaces the sealed secret, if it still equals the base64 in `text`. A key that was removed or disabled meanwhile stays so.
  Result<void> reseal_key() {
    const std::string* text = find(DocumentKind::kAccessKey, request_.name);
    auto record = text == nullptr ? std::nullopt : access::decode_key(*text);
    if (!record) return missing("key", request_.name);
    if (record->sealed != request_.sealed && json::base64(record->sealed) != request_.text)
      return validation_error("The secret has changed in the meantime");
    record->sealed = request_.sealed;
    put(DocumentKind::kAccessKey, request_.name, access::encode(*record));
    return {};
  }
  // Each node proposes its own tokens, and the first proposal stays.
  Result<void> store_admin_tokens() {
    if (request_.sealed.empty()) return validation_error("The tokens are missing");
    const std::string name(access::kAdminTokensKey);
    if (find(DocumentKind::kAccessKey, name) == nullptr)
      put(DocumentKind::kAccessKey, name, access::encode(access::KeyRecord{"", request_.sealed, now_}));
    return {};
  }

  Result<void> add_group() {
    if (auto done = check_new(DocumentKind::kGroup, "group"); !done) return done;
    put(DocumentKind::kGroup, request_.name, access::encode(access::GroupRecord{request_.id, now_}));
    return {};
  }
  Result<void> remove_group() {
    if (find(DocumentKind::kGroup, request_.name) == nullptr) return missing("group", request_.name);
    tables_.list_documents(DocumentKind::kUser, {}, [&](const std::string& name, const std::string& value) {
      auto record = access::decode_user(value);
      if (record && std::erase(record->groups, request_.name) != 0) put(DocumentKind::kUser, name, access::encode(*record));
      return true;
    });
    for (const std::string& name : policies_of("group/" + request_.name)) erase(DocumentKind::kPolicy, name);
    erase(DocumentKind::kGroup, request_.name);
    return {};
  }
  Result<void> join_group() {
    if (find(DocumentKind::kGroup, request_.name) == nullptr) return missing("group", request_.name);
    auto record = user(request_.owner);
    if (!record) return Failure(record.error());
    if (std::ranges::find(record->groups, request_.name) != record->groups.end()) return {};
    if (record->groups.size() >= kGroupsOfUserMax)
      return limit_exceeded(request_.owner + " is in " + std::to_string(kGroupsOfUserMax) + " groups: no user may be in more");
    record->groups.push_back(request_.name);
    put(DocumentKind::kUser, request_.owner, access::encode(*record));
    return {};
  }
  Result<void> leave_group() {
    auto record = user(request_.owner);
    if (!record) return Failure(record.error());
    if (std::erase(record->groups, request_.name) == 0)
      return validation_error(request_.owner + " is not in the group " + request_.name);
    put(DocumentKind::kUser, request_.owner, access::encode(*record));
    return {};
  }

  Result<void> add_role() {
    if (auto done = check_new(DocumentKind::kRole, "role"); !done) return done;
    if (auto trust = policy::Policy::parse(request_.text, policy::PolicyUse::kTrust); !trust)
      return validation_error("The trust policy is invalid: " + trust.error().message);
    put(DocumentKind::kRole, request_.name, access::encode(access::RoleRecord{request_.id, now_, request_.text}));
    return {};
  }
  Result<void> remove_role() {
    const std::string* text = find(DocumentKind::kRole, request_.name);
    if (text == nullptr) return missing("role", request_.name);
    const std::string id = access::decode_role(*text).value_or(access::RoleRecord{}).id;
    effects_.documents = access::forget_principal(tables_, "role", request_.name, id, stamp_);
    for (const std::string& name : policies_of("role/" + request_.name)) erase(DocumentKind::kPolicy, name);
    erase(DocumentKind::kRole, request_.name);
    return {};
  }

  Result<void> check_owner() const {
    const size_t slash = std::min(request_.owner.find('/'), request_.owner.size());
    const std::string kind = request_.owner.substr(0, slash);
    const std::string name = request_.owner.substr(std::min(slash + 1, request_.owner.size()));
    if (name == access::kRootUser && kind == "user") return validation_error("The user root needs no policy, and takes none");
    const auto stored = kind == "user" ? DocumentKind::kUser : kind == "group" ? DocumentKind::kGroup : DocumentKind::kRole;
    if (kind != "user" && kind != "group" && kind != "role")
      return validation_error("'" + request_.owner + "' has no policies: give user/NAME, group/NAME or role/NAME");
    if (find(stored, name) == nullptr) return missing(kind, name);
    return {};
  }
  Result<void> put_policy() {
    if (auto done = check_owner(); !done) return done;
    if (!is_name(request_.name, kPolicyNameBytesMax))
      return validation_error("'" + request_.name +
                              "' is not a valid policy name: give 1 to 128 letters, digits and any of + = , . @ _ -");
    if (auto parsed = policy::Policy::parse(request_.text, policy::PolicyUse::kIdentity); !parsed)
      return validation_error("The policy is invalid: " + parsed.error().message);
    const std::string name = request_.owner + "/" + request_.name;
    const std::vector<std::string> others = policies_of(request_.owner);
    for (const std::string& other : others) {
      const auto record = access::decode_policy(*find(DocumentKind::kPolicy, other));
      if (request_.flag && other != name && record && record->boundary)
        return validation_error(request_.owner + " has a permissions boundary: remove " + other + " first");
      if (!request_.flag && other == name && record && record->boundary)
        return validation_error(name + " is a permissions boundary: give --boundary to change it, or remove it first");
    }
    if (others.size() >= kPoliciesOfOwnerMax && std::ranges::find(others, name) == others.end())
      return limit_exceeded(request_.owner + " has " + std::to_string(kPoliciesOfOwnerMax) + " policies: remove one first");
    put(DocumentKind::kPolicy, name, access::encode(access::PolicyRecord{request_.text, request_.flag}));
    return {};
  }
  Result<void> remove_policy() {
    const std::string name = request_.owner + "/" + request_.name;
    if (find(DocumentKind::kPolicy, name) == nullptr) return missing("policy", name);
    erase(DocumentKind::kPolicy, name);
    return {};
  }

  const TableView& tables_;
  const AccessRequest& request_;
  const model::Stamp stamp_;
  const int64_t now_;
  Effects effects_;
};

Evaluation evaluate_access_change(const TableView& tables, const Request& request, model::Stamp stamp) {
  const AccessRequest& asked = access_request(request);
  if (is_encryption_key_command(asked.command)) return change_encryption_key(tables, asked, stamp);
  return Change(tables, asked, stamp).run();
}

}  // namespace

constinit const RecordOperation kAccessChange("AccessChange", kAccessInput, true, read_access, evaluate_access_change);

}  // namespace stator::api
