// Documents to identities. What cannot be read never opens a door: its key is unknown, its user may do nothing.
#include "api/access/directory.h"

#include <utility>

#include "api/arn.h"

namespace stator::access {
namespace {

using model::DocumentKind;

std::shared_ptr<Identity> root() {
  auto identity = std::make_shared<Identity>();
  identity->name = kRootUser;
  identity->id = kAccount;
  identity->arn = "arn:aws:iam::" + std::string(kAccount) + ":root";
  identity->root = true;
  return identity;
}

template <class Map>
typename Map::mapped_type find_in(const Map& map, std::string_view name) {
  const auto found = map.find(name);
  return found == map.end() ? typename Map::mapped_type() : found->second;
}

}  // namespace

std::shared_ptr<const Directory> Directory::read(const ListDocuments& list, const Open& open, const Directory* before) {
  auto directory = std::make_shared<Directory>();
  const Directory empty;
  const Directory& previous = before != nullptr ? *before : empty;
  directory->read_policies(list, previous);
  directory->read_identities(list, previous);
  directory->read_keys(list, open, previous);
  return directory;
}

// The metadata group waits for this on every change of a user or policy, so an unchanged document is not even decoded.
template <class Record>
std::shared_ptr<const Directory::Compiled<Record>> Directory::compile(const std::string& stored,
                                                                      std::shared_ptr<const Compiled<Record>> previous,
                                                                      std::optional<Record> (*decode)(const std::string&),
                                                                      std::string Record::* text, policy::PolicyUse use) {
  if (previous != nullptr && previous->stored == stored) return previous;
  Compiled<Record> compiled{stored, decode(stored), false, nullptr};
  if (compiled.record) {
    const std::string source = std::exchange((*compiled.record).*text, {});
    compiled.has_text = !source.empty();
    if (auto parsed = policy::Policy::parse_stored(source, use)) compiled.policy = std::move(*parsed);
  }
  return std::make_shared<const Compiled<Record>>(std::move(compiled));
}

void Directory::read_policies(const ListDocuments& list, const Directory& before) {
  list(DocumentKind::kPolicy, [&](const std::string& name, const std::string& value) {
    policy_documents_[name] =
        compile(value, find_in(before.policy_documents_, name), decode_policy, &PolicyRecord::text, policy::PolicyUse::kIdentity);
    return true;
  });
  list(DocumentKind::kResourcePolicy, [&](const std::string& name, const std::string& value) {
    const auto document = compile(value, find_in(before.resource_documents_, name), decode_resource_policy,
                                  &ResourcePolicyRecord::text, policy::PolicyUse::kResource);
    resource_documents_[name] = document;
    const bool was_deleted = document->record && !document->has_text;
    if (!was_deleted) resource_policies_[name] = {name, document->policy};
    return true;
  });
}

void Directory::add_policies(const std::string& owner, Identity& identity) const {
  const std::string prefix = owner + "/";
  for (auto it = policy_documents_.lower_bound(prefix); it != policy_documents_.end() && it->first.starts_with(prefix); ++it) {
    const PolicyPtr& policy = it->second->policy;
    if (policy == nullptr) {
      identity.unreadable = true;
    } else if (it->second->record->boundary) {
      identity.boundaries.push_back({it->first, policy});
    } else {
      identity.policies.push_back({it->first, policy});
    }
  }
}

void Directory::read_identities(const ListDocuments& list, const Directory& before) {
  users_.emplace(kRootUser, root());
  enabled_ids_.emplace(kAccount);
  list(DocumentKind::kUser, [&](const std::string& name, const std::string& value) {
    const auto record = decode_user(value);
    if (!record) return true;
    auto user = std::make_shared<Identity>();
    user->name = name;
    user->id = record->id;
    user->arn = principal_arn("user", name);
    user->created = record->created;
    user->disabled = record->disabled;
    if (!user->disabled) enabled_ids_.insert(user->id);
    add_policies("user/" + name, *user);
    for (const std::string& group : record->groups) add_policies("group/" + group, *user);
    users_.emplace(name, std::move(user));
    return true;
  });
  list(DocumentKind::kRole, [&](const std::string& name, const std::string& value) {
    const auto document =
        compile(value, find_in(before.role_documents_, name), decode_role, &RoleRecord::trust, policy::PolicyUse::kTrust);
    role_documents_[name] = document;
    const auto& record = document->record;
    if (!record) return true;
    auto role = std::make_shared<Identity>();
    role->name = name;
    role->id = record->id;
    role->arn = principal_arn("role", name);
    role->created = record->created;
    role->role = true;
    enabled_ids_.insert(role->id);
    role->trust = document->policy;
    add_policies("role/" + name, *role);
    roles_.emplace(name, std::move(role));
    return true;
  });
}

void Directory::read_keys(const ListDocuments& list, const Open& open, const Directory& before) {
  list(DocumentKind::kAccessKey, [&](const std::string& name, const std::string& value) {
    const auto record = decode_key(value);
    if (!record) return true;
    const auto opened = [&]() { return open ? open(record->sealed, key_place(name)).value_or("") : std::string(); };
    if (name == kSessionsKey) {
      sealed_session_key_ = record->sealed;
      const bool same = before.sealed_session_key_ == record->sealed;
      session_key_ = same ? before.session_key_ : opened();
      return true;
    }
    const auto user = users_.find(record->user);
    if (user == users_.end()) return true;
    if (user->second->root && !record->disabled) enabled_ids_.insert(name);
    const Key* same = before.find_key(name);
    const bool unchanged = same != nullptr && same->sealed == record->sealed;
    keys_.emplace(name, Key{record->sealed, unchanged ? same->secret : opened(), user->second, record->disabled});
    return true;
  });
  for (const auto& [name, key] : keys_) ++(key.secret.empty() ? unopened_secrets_ : opened_secrets_);
  if (!sealed_session_key_.empty()) ++(session_key_.empty() ? unopened_secrets_ : opened_secrets_);
}

const Directory::Key* Directory::find_key(std::string_view access_key) const {
  const auto found = keys_.find(std::string(access_key));
  return found == keys_.end() ? nullptr : &found->second;
}

std::shared_ptr<const Identity> Directory::find_user(std::string_view name) const { return find_in(users_, name); }

std::shared_ptr<const Identity> Directory::find_role(std::string_view name) const { return find_in(roles_, name); }

const NamedPolicy* Directory::resource_policy(std::string_view arn) const {
  const auto parsed = resource_policies_.empty() ? std::nullopt : api::parse_table_arn(arn);
  if (!parsed) return nullptr;
  const size_t table_end = api::TableArn::kPrefix.size() + parsed->table.size();
  const auto found = resource_policies_.find(parsed->is("index") ? parsed->resource.substr(0, table_end) : parsed->resource);
  return found == resource_policies_.end() ? nullptr : &found->second;
}

}  // namespace stator::access
