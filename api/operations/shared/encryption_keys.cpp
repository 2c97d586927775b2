// Look-ups among the documents of keys, and the service's texts (measured: aws-controllers-k8s' probes, DDB-TABLE-020 and 139).
#include "api/operations/shared/encryption_keys.h"

#include <algorithm>

#include "api/arn.h"

namespace stator::api {
namespace {

using model::DocumentKind;
using State = access::EncryptionKeyRecord::State;

// No request was made to KMS that an id could be found by.
constexpr std::string_view kNoRequest = "00000000-0000-0000-0000-000000000000";

// The whole text: "KMS validation error: com.amazonaws.services.kms.model.NotFoundException: ... (Service: AWSKMS; ...".
Failure kms_failure(std::string_view kind, std::string_view exception, std::string_view what) {
  std::string text = "KMS " + std::string(kind) + " error: com.amazonaws.services.kms.model." + std::string(exception) + ": ";
  text.append(what).append(" (Service: AWSKMS; Status Code: 400; Error Code: ").append(exception);
  return validation_error(text + "; Request ID: " + std::string(kNoRequest) + "; Proxy: null)");
}

// "alias/orders" or an id, out of an ARN too.
std::string_view name_in(std::string_view named) {
  const auto arn = parse_arn(named);
  if (!arn || arn->service != "kms") return named;
  return arn->resource.starts_with("key/") ? arn->resource.substr(4) : arn->resource;
}

bool any_key(const TableView& tables) {
  bool any = false;
  tables.list_documents(DocumentKind::kEncryptionKey, {}, [&](const std::string&, const std::string&) {
    any = true;
    return false;
  });
  return any;
}

}  // namespace

std::string kms_key_arn(std::string_view region, std::string_view key) {
  if (key.starts_with("arn:")) return std::string(key);
  const std::string_view kind = key.starts_with("alias/") ? "" : "key/";
  return "arn:aws:kms:" + std::string(region) + ":000000000000:" + std::string(kind) + std::string(key);
}

bool names_managed_key(std::string_view named) { return name_in(named) == kManagedKeyAlias || name_in(named) == kManagedKey; }

std::optional<EncryptionKey> find_encryption_key(const TableView& tables, std::string_view named, model::Stamp now) {
  if (names_managed_key(named)) return EncryptionKey{std::string(kManagedKey), {.aliases = {std::string(kManagedKeyAlias)}}};
  const std::string_view name = name_in(named);
  std::optional<EncryptionKey> found;
  const auto consider = [&](const std::string& id, const std::string& text) {
    EncryptionKey key{id, access::decode_encryption_key(text)};
    const bool meant = id == name || std::ranges::find(key.record.aliases, name) != key.record.aliases.end();
    if (meant && !key.record.gone(static_cast<int64_t>(now.micros / 1'000'000))) found = std::move(key);
    return !found;
  };
  if (!name.starts_with("alias/")) {
    const std::string* text = tables.document({DocumentKind::kEncryptionKey, std::string(name)});
    if (text != nullptr) consider(std::string(name), *text);
  } else {
    tables.list_documents(DocumentKind::kEncryptionKey, {}, consider);
  }
  return found;
}

Result<std::string> choose_encryption_key(const TableView& tables, std::string_view region, const std::string& named,
                                          model::Stamp now) {
  if (named.empty()) return named;
  const auto key = find_encryption_key(tables, named, now);
  if (key && key->record.usable()) return key->id;
  if (key) return encryption_key_unusable(region, key->id, key->record.state);
  if (!any_key(tables)) return named;
  const std::string arn = kms_key_arn(region, named);
  return kms_failure(
      "validation", "NotFoundException",
      name_in(named).starts_with("alias/") ? "Alias " + arn + " is not found." : "Key '" + arn + "' does not exist");
}

bool is_key_id(std::string_view stored) {
  return !stored.empty() && !stored.starts_with("arn:") && !stored.starts_with("alias/") && stored != kManagedKey;
}

std::string key_after_move(const TableView& tables, const model::Table& table, model::Stamp now) {
  const std::string& stored = table.kms_key;
  if (stored.empty() || locked_by(tables, table) || (!is_key_id(stored) && !any_key(tables))) return stored;
  const auto key = find_encryption_key(tables, stored, now);
  return key ? key->id : std::string(kManagedKey);
}

std::optional<access::EncryptionKeyRecord> locked_by(const TableView& tables, const model::Table& table) {
  const std::string* text = table.kms_key.empty() ? nullptr : tables.document({DocumentKind::kEncryptionKey, table.kms_key});
  if (text == nullptr) return std::nullopt;
  access::EncryptionKeyRecord record = access::decode_encryption_key(*text);
  return record.usable() ? std::nullopt : std::optional(std::move(record));
}

Result<void> check_encryption_key(const TableView& tables, std::string_view region, const model::Table& table) {
  const auto key = locked_by(tables, table);
  if (!key) return {};
  return encryption_key_unusable(region, table.kms_key, key->state);
}

Failure encryption_key_unusable(std::string_view region, std::string_view id, State state) {
  const std::string arn = kms_key_arn(region, id);
  return state == State::kPendingDeletion ? kms_failure("validation", "KMSInvalidStateException", arn + " is pending deletion.")
                                          : kms_failure("key disabled", "DisabledException", arn + " is disabled.");
}

}  // namespace stator::api
