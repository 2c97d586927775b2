// The texts are the service's. Terraform and the CDK match parts of them: "already exist", "no actions specified".
#include "api/regions/replica_updates.h"

#include <algorithm>
#include <limits>

#include "api/operations/shared/common.h"
#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/specifications.h"
#include "api/operations/shared/table_description.h"
#include "api/regions/region_records.h"
#include "api/regions/replica_damage.h"
#include "api/regions/replica_description.h"
#include "api/regions/replica_scaling.h"
#include "api/regions/replicated_settings.h"
#include "api/regions/strong_tables.h"

namespace stator::api {
namespace {

using ReplicaAction = ReplicaUpdate::Action;

Failure no_replica_action() {
  return validation_error("There are no actions specified in the Replica Update Action of the request.");
}

Failure too_many_replica_actions() {
  return validation_error("Update table operation with more than one create or delete replica actions not allowed");
}

Result<void> read_read_override(const json::Value& owner, std::string index, std::vector<ReadOverride>& reads) {
  ReadOverride read{std::move(index)};
  if (auto bounded = read_provisioned(owner, "ProvisionedThroughputOverride"); !bounded) return Failure(bounded.error());
  if (const auto given = json::member(owner, "ProvisionedThroughputOverride"))
    read.read_units = static_cast<uint64_t>(read_integer(*given, "ReadCapacityUnits").value_or(0));
  if (const auto given = json::member(owner, "OnDemandThroughputOverride")) {
    const auto units = read_integer(*given, "MaxReadRequestUnits");
    if (units && *units < 1 && *units != -1)
      return invalid_parameters("MaxReadRequestUnits must be at least 1, or -1 for no limit");
    read.max_read_units = units.value_or(0);
  }
  if (read.read_units != 0 || read.max_read_units != 0) reads.push_back(std::move(read));
  return {};
}

Result<ReplicaOverrides> read_replica_overrides(const json::Value& action) {
  ReplicaOverrides overrides;
  overrides.kms_key = read_text(action, "KMSMasterKeyId").value_or("");
  if (const auto text = read_text(action, "TableClassOverride")) {
    const auto table_class = read_table_class(*text);
    if (!table_class) return Failure(table_class.error());
    overrides.table_class = *table_class;
  }
  if (auto done = read_read_override(action, "", overrides.reads); !done) return Failure(done.error());
  if (const auto indexes = json::member(action, "GlobalSecondaryIndexes")) {
    if (json::array_of(*indexes).size() > model::kGlobalIndexesMax)
      return invalid_parameters("GlobalSecondaryIndexes has more entries than a table can have indexes");
    for (const auto index : json::array_of(*indexes)) {
      const std::string name(read_text(index, "IndexName").value_or(""));
      if (auto done = read_read_override(index, name, overrides.reads); !done) return Failure(done.error());
    }
  }
  return overrides;
}

Failure region_not_supported(const TableView& tables, std::string_view region) {
  const auto own = find_own_region(tables);
  std::string known = own ? own->name : "";
  for (const model::PairedRegion& paired : paired_regions(tables)) known += paired.removing ? "" : ", " + paired.region.name;
  return validation_error(
      "Region " + std::string(region) +
      " is not supported. The latest version of global tables are only supported in the following regions: [" + known + "]. " +
      (own ? "Pair a region with `stator region add`." : "This server was started without --region."));
}

Result<void> merge_overrides(const model::Table& table, const ReplicaOverrides& given, ReplicaOverrides& overrides) {
  if (!given.kms_key.empty() && table.kms_key.empty())
    return invalid_parameters("KMSMasterKeyId cannot be specified for a replica of a table that uses the default encryption");
  ++overrides.revision;
  if (!given.kms_key.empty()) {
    overrides.kms_key = given.kms_key;
    overrides.key_revision = overrides.revision;
  }
  if (given.table_class != model::TableClass::kUnset) {
    overrides.table_class = given.table_class;
    overrides.class_revision = overrides.revision;
    overrides.class_follows = false;
  }
  const bool provisioned = table.billing_mode == model::BillingMode::kProvisioned;
  for (const ReadOverride& read : given.reads) {
    if (!read.index.empty() && table.find_secondary(read.index) == nullptr)
      return resource_not_found("Index " + read.index + " for table " + table.name);
    if (!provisioned && read.read_units != 0)
      return invalid_parameters("ProvisionedThroughputOverride cannot be specified when BillingMode is PAY_PER_REQUEST");
    if (provisioned && read.max_read_units != 0)
      return invalid_parameters("OnDemandThroughputOverride cannot be specified when BillingMode is PROVISIONED");
    std::erase_if(overrides.reads, [&](const ReadOverride& old) { return old.index == read.index; });
    overrides.reads.emplace_back(read).revision = overrides.revision;
  }
  return {};
}

Result<void> create_replica(const TableView& tables, const ReplicaUpdate& update, model::Stamp now, model::Table& table,
                            Definition& definition) {
  if (!is_paired(tables, update.region)) return region_not_supported(tables, update.region);
  if (const Replica* known = definition.find(update.region))
    return known->leaving() ? global_table_in_use("The replica in " + update.region + " is being deleted")
                            : replica_exists_as_table(table.name);
  // A damaged member prevents every horizon, without which a new one is never filled.
  for (const Replica& member : definition.members) {
    if (member.damaged && !member.leaving())
      return validation_error("A replica cannot be added while another one is damaged. " + damage_of(definition, member));
  }
  if (auto scaled = check_writes_are_scaled(tables, table); !scaled) return scaled;
  if (auto usable = check_encryption_key(tables, update.region, table); !usable) return usable;
  if (definition.next_number == std::numeric_limits<uint16_t>::max())
    return validation_error("The table has had as many replicas over its lifetime as it can have");
  Replica replica;
  replica.number = definition.next_number++;
  replica.region = update.region;
  replica.state = model::MemberState::kCreating;
  replica.witness = update.witness;
  if (auto done = merge_overrides(table, update.overrides, replica.overrides); !done) return done;
  capture_scaling_rules(tables, table, true, definition.write_scaling);
  if (!update.witness) capture_scaling_rules(tables, table, false, replica.read_scaling);
  if (definition.members.size() == 1) definition.members.front().read_scaling = replica.read_scaling;
  definition.members.push_back(std::move(replica));
  if (definition.strong() || (table.client_stream() != nullptr && table.client_stream()->on())) return {};
  return change_stream(table, {true, model::StreamView::kNewAndOldImages}, now, tables.stream_retention_micros());
}

Result<void> apply_replica_action(const TableView& tables, const ReplicaUpdate& update, std::string_view region, model::Stamp now,
                                  model::Table& table, Definition& definition) {
  if (update.action == ReplicaAction::kCreate && !has_source(definition))
    return validation_error("No replica of " + table.name + " has all items, so it cannot be copied: see `stator region list`");
  if (update.action == ReplicaAction::kCreate) return create_replica(tables, update, now, table, definition);
  Replica* replica = definition.find(update.region);
  if (replica != nullptr && replica->damaged && definition.members.size() == 1 && update.action == ReplicaAction::kDisassociate) {
    replica->damaged = table.replication->filling = false;  // the client accepts the items that are left
    return {};
  }
  // Terraform goes on after this text if it deletes a replica twice.
  if (definition.members.size() == 1)
    return validation_error("Replica specified in the Replica Update or Replica Delete action of the request was not found.");
  if (replica == nullptr || replica->witness) return not_a_replica(update.region);
  if (update.action != ReplicaAction::kUpdate)
    return begin_leaving(update.region, update.action == ReplicaAction::kDisassociate, definition);
  if (update.region == region && !update.overrides.kms_key.empty()) {
    if (auto usable = check_encryption_key(tables, region, table); !usable) return usable;
    if (auto key = choose_encryption_key(tables, region, update.overrides.kms_key, now); !key) return Failure(key.error());
  }
  return merge_overrides(table, update.overrides, replica->overrides);
}

// `list` is ReplicaUpdates or GlobalTableWitnessUpdates.
Result<void> read_replica_actions(const json::Value& list, bool witness, std::vector<ReplicaUpdate>& actions) {
  constexpr std::pair<std::string_view, ReplicaAction> kActions[] = {{"Create", ReplicaAction::kCreate},
                                                                     {"Update", ReplicaAction::kUpdate},
                                                                     {"Delete", ReplicaAction::kDelete},
                                                                     {"Disassociate", ReplicaAction::kDisassociate}};
  const size_t before = actions.size();
  for (const auto element : json::array_of(list)) {
    for (const auto& [name, action] : kActions) {
      const bool leaves = action == ReplicaAction::kDelete || action == ReplicaAction::kDisassociate;
      const bool known = !witness || action == ReplicaAction::kCreate || action == ReplicaAction::kDelete;
      const auto given = known ? json::member(element, name) : std::nullopt;
      if (!given) continue;
      auto overrides = leaves || witness ? ReplicaOverrides{} : read_replica_overrides(*given);
      if (!overrides) return Failure(std::move(overrides).error());
      actions.push_back({action, std::string(read_text(*given, "RegionName").value_or("")), std::move(*overrides), witness});
    }
  }
  if (actions.size() == before) return no_replica_action();
  return {};
}

// Several actions are for strong consistency only. Whether several deletions are is not known without the table.
Result<void> check_replica_actions(const ReplicaUpdates& updates) {
  const std::vector<ReplicaUpdate>& actions = updates.actions;
  const auto all_are = [&](ReplicaAction action) {
    return std::ranges::all_of(actions, [action](const ReplicaUpdate& one) { return one.action == action; });
  };
  if (updates.strong()) {
    if (!all_are(ReplicaAction::kCreate))
      return validation_error("Only Replica Create actions are supported when MultiRegionConsistency parameter is provided.");
    if (actions.size() != kStrongMembers - 1)
      return validation_error("Unsupported replica count for global tables with MultiRegionConsistency set to STRONG.");
  } else if (actions.back().witness && actions.back().action == ReplicaAction::kCreate) {
    return validation_error("MultiRegionConsistency must be set as STRONG when GlobalTableWitnessUpdates parameter is present.");
  } else if (actions.size() >= kStrongMembers || (actions.size() > 1 && !all_are(ReplicaAction::kDelete))) {
    return too_many_replica_actions();
  }
  if (actions.size() > 1 && actions.front().region == actions.back().region)
    return validation_error("Cannot target multiple regions with the same action");
  if (actions.front().action == ReplicaAction::kUpdate && actions.front().overrides.empty()) return no_replica_action();
  return {};
}

Result<void> check_local_region(const ReplicaUpdate& update, std::string_view region) {
  if (update.region != region || (update.action != ReplicaAction::kCreate && update.action != ReplicaAction::kDelete)) return {};
  if (!update.witness)
    return validation_error(
        "Cannot add or delete the local region through ReplicaUpdates. Use CreateTable, DeleteTable, or UpdateTable as "
        "required.");
  if (update.action == ReplicaAction::kDelete) return not_a_witness(region);
  return validation_error(
      "Cannot add a witness in the same region as an existing replica when creating a global table with "
      "MultiRegionConsistency set to STRONG.");
}

}  // namespace

Result<ReplicaUpdates> read_replica_updates(const json::Value& body) {
  ReplicaUpdates updates;
  const auto replicas = json::member(body, "ReplicaUpdates");
  if (!replicas) return updates;
  if (const auto text = read_text(body, "MultiRegionConsistency"))
    updates.consistency = *text == "STRONG" ? model::Consistency::kStrong : model::Consistency::kEventual;
  if (auto done = read_replica_actions(*replicas, false, updates.actions); !done) return Failure(done.error());
  if (const auto witnesses = json::member(body, "GlobalTableWitnessUpdates")) {
    if (auto done = read_replica_actions(*witnesses, true, updates.actions); !done) return Failure(done.error());
  }
  if (auto valid = check_replica_actions(updates); !valid) return Failure(valid.error());
  return updates;
}

Definition sole_definition(const model::Table& table, std::string_view region, uint64_t id, uint64_t epoch) {
  Definition definition;
  definition.id = id;
  definition.epoch = epoch;
  definition.settings = settings_of(table);
  Replica& self = definition.members.emplace_back();
  self.region = region;
  if (table.replication) {
    self.number = table.replication->self;
    self.damaged = table.replication->filling;
    definition.next_number = table.replication->next_number;
  }
  return definition;
}

Error check_replica_updates(const TableView& tables, const model::Table& table, const ReplicaUpdates& updates, model::Stamp now) {
  const auto own = find_own_region(tables);
  if (!own) return region_not_supported(tables, updates.actions.front().region).error;
  Definition definition = definition_of(table).value_or(sole_definition(table, own->name, 1, 1));
  model::Table changed = table;
  const auto applied = apply_replica_updates(tables, updates, own->name, now, changed, definition);
  return applied ? needs_agreement().error : applied.error();
}

Result<void> apply_replica_updates(const TableView& tables, const ReplicaUpdates& updates, std::string_view region,
                                   model::Stamp now, model::Table& table, Definition& definition) {
  for (const ReplicaUpdate& update : updates.actions) {
    if (auto remote = check_local_region(update, region); !remote) return remote;
  }
  if (definition.strong() ? updates.consistency.has_value() : updates.strong() && definition.members.size() > 1)
    return validation_error("MultiRegionConsistency parameter is unsupported on existing global table");
  if (updates.strong()) {
    if (auto done = begin_strong(table, definition); !done) return done;
  } else if (definition.strong()) {
    if (updates.actions.front().action != ReplicaAction::kUpdate) {
      // A locked replica applies nothing, so it could not end the journal. A damaged one does not have to.
      const auto usable = check_encryption_key(tables, region, table);
      if (!usable && !definition.find(region)->damaged) return usable;
      return begin_dissolving(updates, region, definition);
    }
  } else if (updates.actions.size() > 1) {
    return updates.actions.back().witness ? not_a_witness(updates.actions.back().region) : too_many_replica_actions();
  }
  for (const ReplicaUpdate& update : updates.actions) {
    if (auto done = apply_replica_action(tables, update, region, now, table, definition); !done) return done;
  }
  return {};
}

Result<void> begin_leaving(std::string_view region, bool keeps_table, Definition& definition) {
  Replica& leaver = *definition.find(region);
  if (leaver.leaving()) return global_table_in_use("The replica in " + leaver.region + " is being deleted");
  if (keeps_table && leaver.state == model::MemberState::kCreating)
    return global_table_in_use("The replica in " + leaver.region + " is being created");
  const auto stays = [&](const Replica& other) {
    return other.region != region && (has_all_items(leaver) ? is_sound(other) : !other.leaving());
  };
  if (std::ranges::none_of(definition.members, stays))
    return global_table_in_use("No other replica of " + definition.settings.name + " is active");
  leaver.damaged = leaver.damage_accepted = !has_all_items(leaver);
  leaver.state = model::MemberState::kDeleting;
  leaver.keeps_table = keeps_table;
  return {};
}

}  // namespace stator::api
