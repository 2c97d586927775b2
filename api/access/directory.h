// Directory: users, keys, roles and policies as group 0 has them, ready to decide: secrets opened, policies compiled. Made again
// when they change, from the one before, so that the price is that of the change. Immutable; any thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "api/access/identity.h"
#include "api/operations/shared/records.h"
#include "api/view.h"
#include "model/document.h"

namespace stator::access {

class Directory {
 public:
  struct Key {
    std::string sealed;  // as it is stored
    std::string secret;  // empty: the master key here does not open it
    std::shared_ptr<const Identity> user;
    bool disabled = false;
  };
  using ListDocuments = std::function<void(model::DocumentKind, const api::TableView::DocumentVisitor&)>;
  // The secret; nothing where it can't be opened. Empty: secrets are not asked for.
  using Open = std::function<std::optional<std::string>(const std::string& sealed, const std::string& place)>;

  // `before`: null, or the one that this takes the place of.
  static std::shared_ptr<const Directory> read(const ListDocuments& list, const Open& open, const Directory* before);

  const Key* find_key(std::string_view access_key) const;                  // null: there is none
  std::shared_ptr<const Identity> find_user(std::string_view name) const;  // null: there is none, as below
  std::shared_ptr<const Identity> find_role(std::string_view name) const;
  // The policy of the table or stream with this ARN; an index has its table's. Null: there is none.
  const NamedPolicy* resource_policy(std::string_view arn) const;
  // Whether the user or role with this id ("AIDA..."), or this key of root, still exists and is not disabled.
  bool is_enabled(std::string_view id) const { return enabled_ids_.contains(id); }
  bool has_keys() const { return !keys_.empty(); }
  // How many secrets the master keys of this node do not open, and whether there are some and it opens none.
  uint32_t unopened_secrets() const { return unopened_secrets_; }
  bool opens_no_secret() const { return unopened_secrets_ != 0 && opened_secrets_ == 0; }
  bool has_unopened_session_key() const { return session_key_.empty() && !sealed_session_key_.empty(); }
  // What session tokens are made with; empty: no user was made yet.
  const std::string& session_key() const { return session_key_; }

 private:
  // A document that contains a policy. Directories share it for as long as its stored value stays the same.
  template <class Record>
  struct Compiled {
    std::string stored;
    std::optional<Record> record;  // without the policy's text; empty if it cannot be decoded
    bool has_text = false;
    PolicyPtr policy;  // null if it cannot be read
  };
  template <class Record>
  using CompiledByName = std::map<std::string, std::shared_ptr<const Compiled<Record>>, std::less<>>;

  template <class Record>
  static std::shared_ptr<const Compiled<Record>> compile(const std::string& stored,
                                                         std::shared_ptr<const Compiled<Record>> previous,
                                                         std::optional<Record> (*decode)(const std::string&),
                                                         std::string Record::* text, policy::PolicyUse use);
  void read_policies(const ListDocuments& list, const Directory& before);
  void read_identities(const ListDocuments& list, const Directory& before);
  void read_keys(const ListDocuments& list, const Open& open, const Directory& before);
  void add_policies(const std::string& owner, Identity& identity) const;

  CompiledByName<PolicyRecord> policy_documents_;
  CompiledByName<ResourcePolicyRecord> resource_documents_;
  CompiledByName<RoleRecord> role_documents_;
  std::unordered_map<std::string, Key> keys_;
  std::map<std::string, std::shared_ptr<const Identity>, std::less<>> users_, roles_;
  std::set<std::string, std::less<>> enabled_ids_;
  std::map<std::string, NamedPolicy, std::less<>> resource_policies_;
  std::string session_key_, sealed_session_key_;
  uint32_t opened_secrets_ = 0, unopened_secrets_ = 0;
};

}  // namespace stator::access
