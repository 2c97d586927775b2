// What group 0 keeps of users, keys, groups, roles and their policies, and of the keys that tables name: documents of JSON
// (model/document.h). Plain values; pure.
//
//   kUser            alice                       kGroup   dev            kRole   app
//   kAccessKey       AKIA...; "sessions": the key that session tokens are made with; "admin-tokens": those of the admin port;
//                    trigger/NAME: the headers of a trigger
//   kPolicy          user/alice/orders           a policy "orders" of the user; likewise group/dev/..., role/app/...
//   kResourcePolicy  table/orders                and table/orders/stream/LABEL
//   kEncryptionKey   the key's id, a UUID
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace stator::access {

inline constexpr std::string_view kAccount = "000000000000";
inline constexpr std::string_view kRootUser = "root";  // the account's own: it has no record, and needs no policy
inline constexpr std::string_view kSessionsKey = "sessions";
inline constexpr std::string_view kAdminTokensKey = "admin-tokens";  // from log format 14 on (server/serve/port_guard.h)
inline constexpr std::string_view kTriggerKeyPrefix = "trigger/";    // likewise (api/internal/trigger_headers.h)

// Whether a document of kind kAccessKey is a user's key, and not a secret of the cluster itself.
inline bool is_key_of_user(std::string_view name) {
  return name != kSessionsKey && name != kAdminTokensKey && !name.starts_with(kTriggerKeyPrefix);
}

struct UserRecord {
  std::string id;       // "AIDA..."
  int64_t created = 0;  // seconds since 1970, as everywhere here
  bool disabled = false;
  std::vector<std::string> groups = {};
};
struct KeyRecord {
  std::string user;
  std::string sealed;  // the secret, by the master key (model/master_key.h)
  int64_t created = 0;
  bool disabled = false;
};
struct PolicyRecord {
  std::string text;
  bool boundary = false;  // limits what others allow, and allows nothing itself
};
struct GroupRecord {
  std::string id;  // "AGPA..."
  int64_t created = 0;
};
struct RoleRecord {
  std::string id;  // "AROA..."
  int64_t created = 0;
  std::string trust = {};  // the policy that says who may assume it
};
struct ResourcePolicyRecord {
  std::string text;  // in the service's canonical form; empty: it was deleted
  uint64_t revision = 0;
};
// A key that tables name in SSESpecification (encryption_keys.h).
struct EncryptionKeyRecord {
  enum class State : uint8_t { kEnabled, kDisabled, kPendingDeletion };
  State state = State::kEnabled;
  int64_t created = 0;
  int64_t changed = 0;                    // since when it is in this state
  int64_t deletion = 0;                   // of one that is to go: from when on it cannot be called back
  std::vector<std::string> aliases = {};  // "alias/orders"
  bool usable() const { return state == State::kEnabled; }
  bool gone(int64_t now) const { return state == State::kPendingDeletion && now >= deletion; }
};
std::string_view state_name(EncryptionKeyRecord::State state);  // "Enabled", "Disabled", "PendingDeletion"

std::string encode(const UserRecord& record);
std::string encode(const KeyRecord& record);
std::string encode(const PolicyRecord& record);
std::string encode(const GroupRecord& record);
std::string encode(const RoleRecord& record);
std::string encode(const ResourcePolicyRecord& record);
std::string encode(const EncryptionKeyRecord& record);
// Nothing where the text is none: a damaged one, or of a newer version.
std::optional<UserRecord> decode_user(const std::string& text);
std::optional<KeyRecord> decode_key(const std::string& text);
std::optional<PolicyRecord> decode_policy(const std::string& text);
std::optional<GroupRecord> decode_group(const std::string& text);
std::optional<RoleRecord> decode_role(const std::string& text);
std::optional<ResourcePolicyRecord> decode_resource_policy(const std::string& text);
// Of a record that makes no sense: a disabled key.
EncryptionKeyRecord decode_encryption_key(const std::string& text);

// Of a sealed secret (MasterKeys::seal).
std::string key_place(std::string_view access_key);
// "arn:aws:iam::000000000000:user/alice": `kind` is user, group or role.
std::string principal_arn(std::string_view kind, std::string_view name);
// "arn:aws:sts::000000000000:assumed-role/ROLE/SESSION"
std::string role_session_arn(std::string_view role, std::string_view session);

}  // namespace stator::access
