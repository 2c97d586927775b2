// The keys that tables name in SSESpecification, made by `stator kms`. They encrypt nothing: clients can use a table as long as
// its key is enabled (docs/operate/security.md). The AWS managed key alias/aws/dynamodb is always there. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/error.h"
#include "api/operations/shared/records.h"
#include "api/view.h"
#include "model/table.h"

namespace stator::api {

inline constexpr std::string_view kManagedKeyAlias = "alias/aws/dynamodb";
// One an account and region, under an id like any other's.
inline constexpr std::string_view kManagedKey = "00000000-0000-0000-0000-000000000000";

// How answers name a table's key.
std::string kms_key_arn(std::string_view region, std::string_view key);

// Whether this is the id or the alias of the managed key, or the ARN of either.
bool names_managed_key(std::string_view named);

struct EncryptionKey {
  std::string id;
  access::EncryptionKeyRecord record;
};

// `named`: an id or an alias, or the ARN of either: of any region and account, since all of them are this server. Nothing where
// there is no such key, or none any more.
std::optional<EncryptionKey> find_encryption_key(const TableView& tables, std::string_view named, model::Stamp now);

// What a table keeps as its key that was asked for by that name: the key's id; nothing for no name. Refused in the service's
// words where there is no such key, or it cannot be used. Before the first key is made any name will do, and is kept as it is.
Result<std::string> choose_encryption_key(const TableView& tables, std::string_view region, const std::string& named,
                                          model::Stamp now);

// Whether a table's stored key is the id of one key, as it is for every key of `stator kms`. An alias or an ARN is only a name
// that was accepted before the first key was made, and has never locked anything.
bool is_key_id(std::string_view stored);
// The key for a table that comes from another cluster: the managed key, if its own does not exist here. A key that was
// disabled or removed here stays, and keeps the table locked, even if the table comes from a copy of this data folder.
std::string key_after_move(const TableView& tables, const model::Table& table, model::Stamp now);

// The record of the table's key where that cannot be used.
std::optional<access::EncryptionKeyRecord> locked_by(const TableView& tables, const model::Table& table);
// What needs the table's key is refused where it cannot be used.
Result<void> check_encryption_key(const TableView& tables, std::string_view region, const model::Table& table);
// `state`: not kEnabled.
Failure encryption_key_unusable(std::string_view region, std::string_view id, access::EncryptionKeyRecord::State state);

}  // namespace stator::api
