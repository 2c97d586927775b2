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
  directory->read_policies(list, before);
  directory->read_identities(list, before);
  directory->read_keys(list, open, before);
  return directory;
}

PolicyPtr Directory::compile(const std::string& name, const std::string& text, policy::PolicyUse use, const Directory* before) {
  Compiled compiled{text, nullptr};
  const Compiled* same = nullptr;
  if (before != nullptr) {
    if (const auto found = before->compiled_.find(name); found != before->compiled_.end()) same = &found->second;
  }
  if (same != nullptr && same->text == text) {
    compiled.policy = same->policy;
  } else if (auto parsed = policy::Policy::parse_stored(text, use)) {
    compiled.policy = std::move(*parsed);
  }
  return compiled_.insert_or_assign(name, std::move(compiled)).first->second.policy;
}

void Directory::read_policies(const ListDocuments& list, const Directory* before) {
  list(DocumentKind::kPolicy, [&](const std::string& name, const std::string& value) {
    const auto record = decode_policy(value);
    compile(name, record ? record->text : std::string(), policy::PolicyUse::kIdentity, before);
    boundaries_[name] = record && record->boundary;
    return true;
  });
  list(DocumentKind::kResourcePolicy, [&](const std::string& name, const std::string& value) {
    const auto record = decode_resource_policy(value);
    if (record && record->text.empty()) return true;
    resource_policies_[name] = {name, compile(name, record ? record->text : "?", policy::PolicyUse::kResource, before)};
    return true;
  });
}

void Directory::add_policies(const std::string& owner, Identity& identity) const {
  const std::string prefix = owner + "/";
  for (auto it = boundaries_.lower_bound(prefix); it != boundaries_.end() && it->first.starts_with(prefix); ++it) {
    const PolicyPtr& policy = compiled_.find(it->first)->second.policy;
    if (policy == nullptr) {
      identity.unreadable = true;
    } else if (it->second) {
      identity.boundaries.push_back({it->first, policy});
    } else {
      identity.policies.push_back({it->first, policy});
    }
  }
}

void Directory::read_identities(const ListDocuments& list, const Directory* before) {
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
    const auto record = decode_role(value);
    if (!record) return true;
    auto role = std::make_shared<Identity>();
    role->name = name;
    role->id = record->id;
    role->arn = principal_arn("role", name);
    role->created = record->created;
    role->role = true;
    enabled_ids_.insert(role->id);
    role->trust = compile("trust of " + name, record->trust, policy::PolicyUse::kTrust, before);
    add_policies("role/" + name, *role);
    roles_.emplace(name, std::move(role));
    return true;
  });
}

void Directory::read_keys(const ListDocuments& list, const Open& open, const Directory* before) {
  list(DocumentKind::kAccessKey, [&](const std::string& name, const std::string& value) {
    const auto record = decode_key(value);
    if (!record) return true;
    const auto opened = [&]() { return open ? open(record->sealed, key_place(name)).value_or("") : std::string(); };
    if (name == kSessionsKey) {
      sealed_session_key_ = record->sealed;
      const bool same = before != nullptr && before->sealed_session_key_ == record->sealed;
      session_key_ = same ? before->session_key_ : opened();
      return true;
    }
    const auto user = users_.find(record->user);
    if (user == users_.end()) return true;
    if (user->second->root && !record->disabled) enabled_ids_.insert(name);
    const Key* same = before == nullptr ? nullptr : before->find_key(name);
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
