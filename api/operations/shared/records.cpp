// One object a record; members that a reader does not know are passed over.
#include "api/operations/shared/records.h"

#include "api/record_codec.h"

namespace stator::access {
namespace {

namespace json = api::json;

constexpr std::string_view kKeyStateNames[] = {"Enabled", "Disabled", "PendingDeletion"};

void user_fields(json::Fields& field, UserRecord& record) {
  field("Id", record.id);
  field("Created", record.created);
  field("Disabled", record.disabled);
  field("Groups", record.groups);
}

void key_fields(json::Fields& field, KeyRecord& record) {
  field("User", record.user);
  field.bytes("Sealed", record.sealed);
  field("Created", record.created);
  field("Disabled", record.disabled);
}

void policy_fields(json::Fields& field, PolicyRecord& record) {
  field("Text", record.text);
  field("Boundary", record.boundary);
}

void group_fields(json::Fields& field, GroupRecord& record) {
  field("Id", record.id);
  field("Created", record.created);
}

void role_fields(json::Fields& field, RoleRecord& record) {
  field("Id", record.id);
  field("Created", record.created);
  field("Trust", record.trust);
}

void resource_policy_fields(json::Fields& field, ResourcePolicyRecord& record) {
  field("Text", record.text);
  field.as<int64_t>("Revision", record.revision);
}

void encryption_key_fields(json::Fields& field, EncryptionKeyRecord& record) {
  field.named("State", record.state, kKeyStateNames, EncryptionKeyRecord::State::kDisabled);
  field("Created", record.created);
  field("Changed", record.changed);
  field("Deletion", record.deletion);
  field("Aliases", record.aliases);
}

}  // namespace

std::string_view state_name(EncryptionKeyRecord::State state) { return kKeyStateNames[static_cast<size_t>(state)]; }

std::string encode(const UserRecord& record) { return json::encode(record, user_fields); }

std::string encode(const KeyRecord& record) { return json::encode(record, key_fields); }

std::string encode(const PolicyRecord& record) { return json::encode(record, policy_fields); }

std::string encode(const GroupRecord& record) { return json::encode(record, group_fields); }

std::string encode(const RoleRecord& record) { return json::encode(record, role_fields); }

std::string encode(const ResourcePolicyRecord& record) { return json::encode(record, resource_policy_fields); }

std::string encode(const EncryptionKeyRecord& record) { return json::encode(record, encryption_key_fields); }

std::optional<UserRecord> decode_user(const std::string& text) { return json::decode(text, user_fields); }

std::optional<KeyRecord> decode_key(const std::string& text) { return json::decode(text, key_fields); }

std::optional<PolicyRecord> decode_policy(const std::string& text) { return json::decode(text, policy_fields); }

std::optional<GroupRecord> decode_group(const std::string& text) { return json::decode(text, group_fields); }

std::optional<RoleRecord> decode_role(const std::string& text) { return json::decode(text, role_fields); }

std::optional<ResourcePolicyRecord> decode_resource_policy(const std::string& text) {
  return json::decode(text, resource_policy_fields);
}

EncryptionKeyRecord decode_encryption_key(const std::string& text) {
  return json::decode(text, encryption_key_fields).value_or(EncryptionKeyRecord{.state = EncryptionKeyRecord::State::kDisabled});
}

std::string key_place(std::string_view access_key) { return "access key " + std::string(access_key); }

std::string role_session_arn(std::string_view role, std::string_view session) {
  return std::string("arn:aws:sts::").append(kAccount).append(":assumed-role/").append(role).append("/").append(session);
}

std::string principal_arn(std::string_view kind, std::string_view name) {
  std::string out = "arn:aws:iam::";
  return out.append(kAccount).append(":").append(kind).append("/").append(name);
}

}  // namespace stator::access
