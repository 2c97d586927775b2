// Members and texts as measured on the service: the local region is not among the Replicas, and overrides appear where a
// replica differs from it.
#include "api/regions/replica_description.h"

#include <algorithm>

#include "api/operations/shared/common.h"
#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/throughput.h"
#include "api/regions/followed_settings.h"
#include "api/regions/removal.h"
#include "api/regions/replica_damage.h"
#include "model/index_kinds.h"
#include "model/outdated_replica.h"

namespace stator::api {
namespace {

constexpr std::string_view kSettingsReplicationMode = "ENABLED_WITH_OVERRIDES";

// `Owner` is the table or a global index.
template <class Owner>
void write_replica_capacity(MemberReads reads, MemberReads own, model::BillingMode mode, const Owner& owner, json::Writer& out) {
  if (mode == model::BillingMode::kProvisioned && reads.units != own.units && reads.units != 0) {
    out.key("ProvisionedThroughputOverride").begin_object();
    out.key("ReadCapacityUnits").integer(reads.units).end_object();
  }
  if (mode == model::BillingMode::kPayPerRequest && reads.limit != own.limit && reads.limit != 0) {
    out.key("OnDemandThroughputOverride").begin_object();
    out.key("MaxReadRequestUnits").integer(reads.limit).end_object();
  }
  const model::WarmThroughput warm = effective_warm(mode, owner.throughput, owner.warm);
  out.key("WarmThroughput").begin_object().key("ReadUnitsPerSecond").integer(warm.read_units);
  out.key("WriteUnitsPerSecond").integer(warm.write_units).key("Status").string("ACTIVE").end_object();
}

void write_replica_description(const model::Table& table, const Definition& definition, const Replica& replica,
                               json::Writer& out) {
  out.begin_object()
      .key("RegionName")
      .string(replica.region)
      .key("ReplicaStatus")
      .string(replica_status_name(definition, replica));
  std::string description = damage_of(definition, replica);
  if (description.empty()) description = what_member_awaits(definition, replica);
  if (!description.empty()) out.key("ReplicaStatusDescription").string(description);
  if (!table.kms_key.empty() && !replica.overrides.kms_key.empty())
    out.key("KMSMasterKeyId").string(kms_key_arn(replica.region, replica.overrides.kms_key));
  const Replica& self = *definition.find(own_region_of(table));
  const auto write_capacity = [&](const std::string& index, const auto& owner) {
    write_replica_capacity(reads_of(definition, replica, index), reads_of(definition, self, index), table.billing_mode, owner,
                           out);
  };
  write_capacity("", table);
  if (!model::secondary_indexes(table).empty()) {
    out.key("GlobalSecondaryIndexes").begin_array();
    for (const model::GlobalIndex& index : model::secondary_indexes(table)) {
      out.begin_object().key("IndexName").string(index.name);
      write_capacity(index.name, index);
      out.end_object();
    }
    out.end_array();
  }
  // Terraform compares a class that it has given with this, also where it equals the table's.
  const bool class_given = replica.overrides.table_class != model::TableClass::kUnset && !replica.overrides.class_follows;
  if (class_given || class_of(definition, replica) != class_of(definition, self)) {
    out.key("ReplicaTableClassSummary").begin_object();
    out.key("TableClass").string(model::table_class_name(class_of(definition, replica))).end_object();
  }
  out.key("GlobalTableSettingsReplicationMode").string(kSettingsReplicationMode).end_object();
}

}  // namespace

const std::string& own_region_of(const model::Table& table) { return table.replication->find(table.replication->self)->region; }

model::TableStatus shown_status(const TableView& tables, const model::Table& table) {
  if (table.replication && !table.hidden() && model::is_outdated(*table.replication)) return model::TableStatus::kUpdating;
  const auto definition = definition_of(table);
  if (!definition) return table.status;
  const Replica& self = *definition->find(own_region_of(table));
  if (self.state == model::MemberState::kCreating) return model::TableStatus::kCreating;
  if (self.leaving() && !self.keeps_table) return model::TableStatus::kDeleting;
  const auto active = [](const Replica& replica) { return replica.state == model::MemberState::kActive; };
  const auto promise = find_promise(tables, table.name);
  const bool settled = std::ranges::all_of(definition->members, active) && !(promise && promise->spreading);
  return settled ? table.status : model::TableStatus::kUpdating;
}

std::string_view replica_status_name(const Definition& definition, const Replica& replica) {
  // The API has no status for damage, and SDKs know only its values.
  if (!damage_of(definition, replica).empty()) return replica.damaged ? "REGION_DISABLED" : "CREATION_FAILED";
  if (replica.state == model::MemberState::kActive) return "ACTIVE";
  return replica.state == model::MemberState::kCreating ? "CREATING" : "DELETING";
}

void write_replicas(const model::Table& table, json::Writer& out) {
  const auto definition = definition_of(table);
  if (!definition) return;
  out.key("GlobalTableVersion").string("2019.11.21").key("Replicas").begin_array();
  for (const Replica& replica : definition->members) {
    if (replica.number != table.replication->self && !replica.witness)
      write_replica_description(table, *definition, replica, out);
  }
  out.end_array().key("GlobalTableSettingsReplicationMode").string(kSettingsReplicationMode);
  if (!definition->strong()) return;
  out.key("MultiRegionConsistency").string("STRONG");
  const auto witness = std::ranges::find_if(definition->members, &Replica::witness);
  if (witness == definition->members.end()) return;
  out.key("GlobalTableWitnesses").begin_array().begin_object().key("RegionName").string(witness->region);
  out.key("WitnessStatus").string(replica_status_name(*definition, *witness)).end_object().end_array();
}

Failure not_a_replica(std::string_view region) {
  return validation_error(
      "Update global table operation failed because one or more replicas were not part of the global table. Please retry the "
      "request without these replicas: [" +
      std::string(region) + "].");
}

Failure replica_is_protected(std::string_view table, std::string_view region) {
  return validation_error("Cannot delete table " + std::string(table) + " in region " + std::string(region) +
                          " because it has deletion protection enabled. Disable deletion protection first.");
}

Failure replica_exists_as_table(std::string_view table) {
  return validation_error("Failed to create a the new replica of table with name: \u2018" + std::string(table) +
                          "\u2019 because one or more replicas already existed as tables.");
}

Failure table_was_replaced() { return service_unavailable("The table changed while the request was being authorized", 10); }

Failure global_table_in_use(std::string_view why) {
  return resource_in_use("Attempt to change a resource which is still in use: " + std::string(why));
}

}  // namespace stator::api
