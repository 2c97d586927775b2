// States of tables.
#include "api/operations/shared/table_state.h"

#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/init_load.h"
#include "api/operations/shared/stream_request.h"
#include "api/regions/replica_damage.h"
#include "api/regions/replica_description.h"
#include "model/outdated_replica.h"

namespace stator::api {
namespace {

const model::Table* find_present_or_deleted(const TableView& tables, std::string_view name,
                                            const std::function<bool(const model::Table&)>& matches) {
  const model::Table* found = tables.find(name);
  if (found != nullptr && matches(*found)) return found;
  found = nullptr;
  // Deleted tables are kept under names that begin with theirs and a slash.
  tables.list(std::string(name) + "/", [&](const model::Table& other) {
    if (model::client_name(other) != name) return false;
    if (!other.index_of && matches(other)) found = &other;
    return found == nullptr;
  });
  return found;
}

std::string why_replica_is_closed(const model::Table& table) {
  const auto definition = definition_of(table);
  if (!definition) return model::own_damage_text(table.name, *table.replication);
  return damage_of(*definition, *definition->find(own_region_of(table)));
}

}  // namespace

Result<void> check_table_state(const model::Table& table, TableUse use, access::EncryptionKeyRecord::State key,
                               std::string_view region) {
  const bool of_stream = use == TableUse::kShards || use == TableUse::kRecords;
  const bool hidden = of_stream ? table.index_of.has_value() : table.hidden();
  if (hidden || (table.restore && use != TableUse::kDescription)) return resource_not_found();
  const bool reads_data = use == TableUse::kItems || use == TableUse::kRecords;
  if (reads_data && key != access::EncryptionKeyRecord::State::kEnabled)
    return encryption_key_unusable(region, table.kms_key, key);
  if (use != TableUse::kItems || !table.replication || !table.replication->filling) return {};
  if (model::is_outdated(*table.replication)) return validation_error(why_replica_is_closed(table));
  // The source shows such a replica as active a moment before this region learns of it.
  if (table.strong()) return service_unavailable("The replica is being created", 50);
  return resource_not_found();
}

Result<const model::Table*> find_usable_table(const TableView& tables, const Request& request, TableUse use, Failure absent) {
  const model::Table* table = tables.find(request.table_name);
  if (table == nullptr || !passes_init_load(*table, use, request)) return absent;
  const auto key = locked_by(tables, *table).value_or(access::EncryptionKeyRecord{});
  auto usable = check_table_state(*table, use, key.state, request.region);
  if (usable) return table;
  return usable.error().code == ErrorCode::kResourceNotFound ? absent : Failure(std::move(usable).error());
}

const model::Table* find_stream_table(const TableView& tables, std::string_view table, std::string_view label) {
  return find_present_or_deleted(tables, table, [&](const model::Table& one) { return find_stream(one, label) != nullptr; });
}

const model::Table* find_table_by_uuid(const TableView& tables, std::string_view table, std::string_view uuid) {
  return find_present_or_deleted(tables, table, [&](const model::Table& one) { return one.uuid == uuid; });
}

}  // namespace stator::api
