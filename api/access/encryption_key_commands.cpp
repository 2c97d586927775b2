// A key that is to go waits first, since its tables go with it. Its record stays behind: they remain locked.
#include "api/access/encryption_key_commands.h"

#include <algorithm>
#include <array>
#include <map>

#include "api/access/policy/timestamps.h"
#include "api/json.h"
#include "api/operations/shared/encryption_keys.h"
#include "api/regions/region_records.h"

namespace stator::api {
namespace {

using access::EncryptionKeyRecord;
using model::DocumentKind;
using State = EncryptionKeyRecord::State;

constexpr size_t kEncryptionKeysMax = 1'000;
constexpr size_t kAliasesOfKeyMax = 50;
constexpr size_t kAliasBytesMax = 256;
constexpr int64_t kDaySeconds = 24 * 3600;
constexpr int64_t kWaitingDaysMin = 7, kWaitingDaysMax = 30;  // as those of KMS, which takes the longest where none is given
constexpr std::string_view kAliasPrefix = "alias/";
constexpr std::string_view kReservedPrefix = "alias/aws/";

// Requests may name a key by its ARN in any region.
std::string region_of_key_arns(const TableView& tables, const AccessRequest& request) {
  if (const auto own = find_own_region(tables)) return own->name;
  return model::is_region_name(request.client_region) ? request.client_region : request.region;
}

int64_t epoch_seconds(model::Stamp stamp) { return static_cast<int64_t>(stamp.micros / 1'000'000); }

// One command under way.
struct Asked {
  const TableView& tables;
  const AccessRequest& request;
  const model::Stamp now;
};

Effects put(const EncryptionKey& key, std::string answer = "{}") {
  Effects effects;
  effects.answer = StaticAnswer{std::move(answer)};
  effects.documents.push_back({{DocumentKind::kEncryptionKey, key.id}, access::encode(key.record)});
  return effects;
}

// People leave out the "alias/" that requests need.
Result<EncryptionKey> find_key(const Asked& asked, const std::string& named) {
  auto key = find_encryption_key(asked.tables, named, asked.now);
  if (!key) key = find_encryption_key(asked.tables, std::string(kAliasPrefix) + named, asked.now);
  if (!key) return validation_error("There is no key " + named + ": `stator kms list` shows those that there are");
  if (key->id != kManagedKey) return std::move(*key);
  return validation_error(std::string(kManagedKeyAlias) +
                          " is always there, and cannot be changed: make a key with `stator kms create`");
}

Result<std::string> read_alias(const std::string& given) {
  const std::string alias = given.starts_with(kAliasPrefix) ? given : std::string(kAliasPrefix) + given;
  const bool legal = std::ranges::all_of(alias, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '/' || c == '_' || c == '-';
  });
  if (!legal || alias.size() == kAliasPrefix.size() || alias.size() > kAliasBytesMax)
    return validation_error("'" + given + "' is not a valid alias: give 1 to 250 letters, digits and any of / _ -");
  if (alias.starts_with(kReservedPrefix))
    return validation_error("'" + given + "' is reserved: those that begin with " + std::string(kReservedPrefix) +
                            " are the service's");
  return alias;
}

Result<void> give_alias(const Asked& asked, EncryptionKey& key) {
  auto alias = read_alias(asked.request.name);
  if (!alias) return Failure(std::move(alias).error());
  if (const auto other = find_encryption_key(asked.tables, *alias, asked.now))
    return validation_error(*alias + " is an alias of " + other->id + ": `stator kms unalias` removes it there");
  if (key.record.aliases.size() >= kAliasesOfKeyMax)
    return limit_exceeded(key.id + " has " + std::to_string(kAliasesOfKeyMax) + " aliases: remove one first");
  key.record.aliases.push_back(std::move(*alias));
  return {};
}

Evaluation create_key(const Asked& asked) {
  size_t keys = 0;
  asked.tables.list_documents(DocumentKind::kEncryptionKey, {}, [&](const std::string&, const std::string& text) {
    keys += access::decode_encryption_key(text).gone(epoch_seconds(asked.now)) ? 0 : 1;
    return true;
  });
  if (keys >= kEncryptionKeysMax)
    return limit_exceeded("There are " + std::to_string(kEncryptionKeysMax) + " keys: remove one first").error;
  const std::string& id = asked.request.id;
  if (id.empty() || asked.tables.document({DocumentKind::kEncryptionKey, id}) != nullptr)
    return validation_error("A new key needs an id of its own").error;
  EncryptionKey key{id, {State::kEnabled, epoch_seconds(asked.now), epoch_seconds(asked.now)}};
  if (!asked.request.name.empty()) {
    if (auto done = give_alias(asked, key); !done) return std::move(done).error();
  }
  const std::string region = region_of_key_arns(asked.tables, asked.request);
  std::string answer;
  json::Writer(answer).begin_object().key("KeyId").string(id).key("Arn").string(kms_key_arn(region, id)).end_object();
  return put(key, std::move(answer));
}

// Also keeps a key that is to go.
Evaluation enable_key(const Asked& asked) {
  auto key = find_key(asked, asked.request.name);
  if (!key) return std::move(key).error();
  if (key->record.usable()) return Answer(StaticAnswer{"{}"});
  key->record.state = State::kEnabled;
  key->record.changed = epoch_seconds(asked.now);
  key->record.deletion = 0;
  return put(*key);
}

Evaluation disable_key(const Asked& asked) {
  auto key = find_key(asked, asked.request.name);
  if (!key) return std::move(key).error();
  if (!key->record.usable()) return Answer(StaticAnswer{"{}"});  // one that is to go cannot be used either
  key->record.state = State::kDisabled;
  key->record.changed = epoch_seconds(asked.now);
  return put(*key);
}

Evaluation remove_key(const Asked& asked) {
  auto key = find_key(asked, asked.request.name);
  if (!key) return std::move(key).error();
  const int64_t days = asked.request.days.value_or(kWaitingDaysMax);
  if (days < kWaitingDaysMin || days > kWaitingDaysMax)
    return validation_error("A key is removed after " + std::to_string(kWaitingDaysMin) + " to " +
                            std::to_string(kWaitingDaysMax) + " days, not after " + std::to_string(days))
        .error;
  access::EncryptionKeyRecord& record = key->record;
  if (record.state == State::kPendingDeletion)
    return validation_error(key->id + " is to be removed already, on " + policy::iso_time(record.deletion)).error;
  if (record.usable()) record.changed = epoch_seconds(asked.now);
  record.state = State::kPendingDeletion;
  record.deletion = epoch_seconds(asked.now) + days * kDaySeconds;
  std::string answer;
  json::Writer out(answer);
  out.begin_object().key("KeyId").string(key->id).key("DeletionDate").string(policy::iso_time(record.deletion)).end_object();
  return put(*key, std::move(answer));
}

Evaluation add_alias(const Asked& asked) {
  auto key = find_key(asked, asked.request.owner);
  if (!key) return std::move(key).error();
  if (auto done = give_alias(asked, *key); !done) return std::move(done).error();
  return put(*key);
}

Evaluation remove_alias(const Asked& asked) {
  const auto alias = read_alias(asked.request.name);
  if (!alias) return alias.error();
  auto key = find_key(asked, *alias);
  if (!key) return std::move(key).error();
  std::erase(key->record.aliases, *alias);
  return put(*key);
}

}  // namespace

Evaluation change_encryption_key(const TableView& tables, const AccessRequest& request, model::Stamp now) {
  struct Command {
    std::string_view name;
    Evaluation (*run)(const Asked&);
  };
  static constexpr std::array kCommands{
      Command{"CreateEncryptionKey", create_key},   Command{"EnableEncryptionKey", enable_key},
      Command{"DisableEncryptionKey", disable_key}, Command{"RemoveEncryptionKey", remove_key},
      Command{"AddEncryptionKeyAlias", add_alias},  Command{"RemoveEncryptionKeyAlias", remove_alias},
  };
  const auto* command = std::ranges::find(kCommands, request.command, &Command::name);
  if (command == kCommands.end()) return validation_error("There is no command " + request.command).error;
  return command->run({tables, request, now});
}

std::string list_encryption_keys(const TableView& tables, const AccessRequest& request, model::Stamp now) {
  const std::string region = region_of_key_arns(tables, request);
  std::map<std::string, int64_t, std::less<>> tables_of;
  tables.list({}, [&](const model::Table& table) {
    if (!table.kms_key.empty() && !table.hidden()) ++tables_of[table.kms_key];
    return true;
  });
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Entries").begin_array();
  const auto write = [&](const std::string& id, const EncryptionKeyRecord& key) {
    out.begin_object().key("KeyId").string(id).key("State").string(access::state_name(key.state)).key("Aliases").begin_array();
    for (const std::string& alias : key.aliases) out.string(alias);
    out.end_array().key("Tables").integer(tables_of[id]);
    for (const auto& [name, time] : {std::pair("Created", key.created), std::pair("DeletionDate", key.deletion)}) {
      out.key(name);
      time == 0 ? out.null() : out.string(policy::iso_time(time));
    }
    out.key("Arn").string(kms_key_arn(region, id)).end_object();
  };
  const auto managed = find_encryption_key(tables, kManagedKey, now);
  write(managed->id, managed->record);
  tables.list_documents(DocumentKind::kEncryptionKey, {}, [&](const std::string& id, const std::string& text) {
    const EncryptionKeyRecord key = access::decode_encryption_key(text);
    if (!key.gone(epoch_seconds(now))) write(id, key);
    return true;
  });
  out.end_array().end_object();
  return text;
}

}  // namespace stator::api
