// UpdateTable. What is refused here, in this order (DynamoDB API reference; orders and texts as measured on the service):
//   name; nothing to do; what excludes another, or must be the only operation; what contradicts itself; index updates; the table
//   and its state;
//   throughput against the billing mode; indexes that are not there or busy; what does not change; daily decreases
// Pure.
#include "api/operations/tables/update_table.h"

#include <algorithm>

#include "api/operations/shared/encryption_keys.h"
#include "api/constraint_report.h"
#include "api/json_edit.h"
#include "api/operations/shared/specifications.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/shared/vector_definition.h"
#include "api/regions/followed_settings.h"
#include "api/regions/replica_description.h"
#include "api/regions/replicated_settings.h"
#include "api/shapes/update_table_shapes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr std::string_view kThisRegionOnlyMember = "StatorThisRegionOnly";

constexpr Member kMembers[] = {
    {"AttributeDefinitions", &kAttributeDefinitions},
    {"TableName", &kTableNameOrArn, kRequired},
    {"BillingMode", &kBillingMode},
    {"ProvisionedThroughput", &kProvisionedThroughput},
    {"GlobalSecondaryIndexUpdates", &kGlobalSecondaryIndexUpdateList},
    {"StreamSpecification", &kStreamSpecification},
    {"SSESpecification", &kSSESpecification},
    {"ReplicaUpdates", &kReplicationGroupUpdateList},
    {"TableClass", &kTableClass},
    {"DeletionProtectionEnabled", &kDeletionProtectionEnabled},
    {"MultiRegionConsistency", &kMultiRegionConsistency},
    {"GlobalTableWitnessUpdates", &kGlobalTableWitnessGroupUpdateList},
    {"OnDemandThroughput", &kOnDemandThroughput},
    {"WarmThroughput", &kWarmThroughput},
    {"GlobalTableSettingsReplicationMode", &kGlobalTableSettingsReplicationMode, kOptional,
     Support::kOffOnly},
    {"DisassociationProtectionEnabled", &kDisassociationProtectionEnabled, kOptional, Support::kOffOnly},
    {"VectorIndexUpdates", &kVectorIndexUpdateList},
};
constexpr Shape kInput = structure_of("UpdateTableInput", kMembers);

bool given(const json::Value& body, std::string_view member) { return json::member(body, member).has_value(); }

// Something to do, and what may not be done together: each request is about one thing. Empty structures and lists ask for
// nothing.
Result<void> check_concerns(const json::Value& body, const UpdateTableRequest& request) {
  const auto updates = json::member(body, "GlobalSecondaryIndexUpdates");
  const auto vector_updates = json::member(body, "VectorIndexUpdates");
  const bool indexes = (updates && list_size(*updates) > 0) || (vector_updates && list_size(*vector_updates) > 0);
  const bool encryption = given(body, "SSESpecification");
  const bool table_class = given(body, "TableClass");
  const bool protection = given(body, "DeletionProtectionEnabled");
  const bool stream = given(body, "StreamSpecification");
  const bool throughput = given(body, "ProvisionedThroughput");
  const bool warm = !request.warm.empty();
  const bool on_demand = !request.on_demand.empty();
  const bool replicas = !request.replicas.empty();
  const int others = (indexes ? 1 : 0) + (encryption ? 1 : 0) + (table_class ? 1 : 0) + (protection ? 1 : 0) +
                     (stream ? 1 : 0) + (throughput || given(body, "BillingMode") ? 1 : 0) + (warm ? 1 : 0) +
                     (on_demand ? 1 : 0) + (replicas ? 1 : 0);
  if (!replicas && given(body, "MultiRegionConsistency"))
    return invalid_parameters("MultiRegionConsistency can only be specified together with ReplicaUpdates");
  if (others == 0)
    return validation_error(
        "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, GlobalSecondaryIndexUpdates, "
        "SSESpecification, ReplicaUpdates, MultiAccountReplicaReady, ReplicaTransitRoleArn, MultiRegionConsistency, "
        "DeletionProtectionEnabled, OnDemandThroughput, WarmThroughput or TableClass is required");
  if (given(body, "GlobalTableWitnessUpdates") && (!replicas || others > 1))
    return validation_error("Requests that modify replicas or witnesses must not also modify other fields");
  if (others == 1) return {};
  const bool provisions = throughput || read_text(body, "BillingMode") == "PROVISIONED";
  if (stream && provisions) return invalid_parameters("You cannot modify stream status while updating table IOPS");
  const auto alone = [](std::string_view what) {
    return invalid_parameters(std::string(what) + " must be the only operation in the request");
  };
  if (replicas) return alone("Replica modification");
  if (encryption) return alone("Server-Side Encryption modification");
  if (table_class) return alone("TableClass modification");
  if (protection) return alone("DeletionProtection modification");
  if (on_demand && (stream || warm))
    return invalid_parameters("OnDemandThroughput can only be combined with BillingMode in an UpdateTable request");
  if (warm && !indexes) return alone("WarmThroughput");
  return {};
}

// BillingMode and ProvisionedThroughput against each other.
Result<void> read_billing(const json::Value& body, UpdateTableRequest& request) {
  if (const auto mode = read_text(body, "BillingMode")) request.billing_mode = read_billing_mode(*mode);
  const bool throughput = given(body, "ProvisionedThroughput");
  if (request.billing_mode == model::BillingMode::kPayPerRequest && throughput)
    return invalid_parameters("ProvisionedThroughput cannot be specified when BillingMode is PAY_PER_REQUEST");
  if (request.billing_mode == model::BillingMode::kProvisioned && !throughput)
    return invalid_parameters("ProvisionedThroughput must be specified when BillingMode is PROVISIONED");
  auto asked = read_provisioned(body);
  if (!asked) return Failure(std::move(asked).error());
  request.throughput = *asked;
  return {};
}

// What goes with updates of global indexes. Warm throughput of a table and of its indexes go together (ScyllaDB's
// test_warm_throughput.py, which runs against the service too).
Result<void> check_index_company(const UpdateTableRequest& request) {
  const auto online = std::ranges::find_if(
      request.indexes, [](const IndexUpdate& update) { return update.action != IndexUpdate::Action::kUpdate; });
  if (online != request.indexes.end()) {
    if (request.stream) return invalid_parameters("You cannot create or delete index while changing stream status");
    const bool erase = online->action == IndexUpdate::Action::kDelete;
    if (!request.warm.empty())
      return invalid_parameters(std::string(erase ? "Delete" : "Create") +
                                " global secondary index cannot be specified when updating WarmThroughput");
    if (request.throughput) return invalid_parameters("You cannot create or delete index while updating table IOPS");
    return {};
  }
  for (const IndexUpdate& update : request.indexes) {
    if (!update.warm.empty() && request.billing_mode) return warm_alone(update.name);
    if (!request.warm.empty() && (update.warm.empty() || request.throughput || request.stream))
      return invalid_parameters("WarmThroughput must be the only operation in the request");
  }
  return {};
}

bool has_throughput_update(const UpdateTableRequest& request, std::string_view index) {
  return std::ranges::any_of(request.indexes, [&](const IndexUpdate& update) {
    return update.name == index && update.throughput.has_value();
  });
}

// To on demand: what was provisioned is gone, of the table and of its indexes. The answer has indexes still UPDATING, and counts
// the decrease that this is only afterwards (dynalite, measured on the service).
void switch_to_on_demand(model::Stamp stamp, model::Table& table, model::Table& shown) {
  table.last_update_to_on_demand = stamp;
  const auto drop = [](model::Throughput& throughput) {
    throughput.read_units = 0;
    throughput.write_units = 0;
  };
  drop(table.throughput);
  shown.throughput = table.throughput;
  shown.throughput.last_decrease = stamp;
  for (size_t i = 0; i < table.global_indexes.size(); ++i) {
    model::Throughput& throughput = table.global_indexes[i].throughput;
    drop(throughput);
    throughput.decreases_today = same_day(throughput.last_decrease, stamp) ? throughput.decreases_today + 1 : 1;
    throughput.last_decrease = stamp;
    model::GlobalIndex& told = shown.global_indexes[i];
    drop(told.throughput);
    if (told.status == model::TableStatus::kActive) told.status = model::TableStatus::kUpdating;
  }
}

// From on demand: every index needs its capacity in the same request, and limits of request units end.
Result<void> switch_to_provisioned(const UpdateTableRequest& request, model::Stamp stamp, model::Table& table,
                                   model::Table& shown) {
  const std::string missing = api::names_of(
      table, ",", [&](const model::GlobalIndex& index) { return !has_throughput_update(request, index.name); });
  if (!missing.empty()) return invalid_parameters("ProvisionedThroughput must be specified for index: " + missing);
  table.on_demand = {};
  shown.on_demand = {};
  for (auto* side : {&table, &shown}) {
    for (model::GlobalIndex& index : side->global_indexes) index.on_demand = {};
  }
  if (auto done = change_throughput(table.throughput, *request.throughput, stamp, ""); !done) return done;
  shown.throughput = table.throughput;
  return {};
}

// What tables and indexes were ready for, they stay ready for.
void keep_warm(model::Table& table) {
  table.warm = effective_warm(table.billing_mode, table.throughput, table.warm);
  for (model::GlobalIndex& index : table.global_indexes)
    index.warm = effective_warm(table.billing_mode, index.throughput, index.warm);
}

Result<void> change_mode(const UpdateTableRequest& request, model::BillingMode mode, model::Stamp stamp, model::Table& table,
                         model::Table& shown) {
  if (auto done = check_indexes_settled(table); !done) return done;
  keep_warm(table);
  keep_warm(shown);
  table.billing_mode = mode;
  shown.billing_mode = mode;
  if (auto done = check_vector_billing(table); !done) return done;
  if (mode == model::BillingMode::kProvisioned) return switch_to_provisioned(request, stamp, table, shown);
  switch_to_on_demand(stamp, table, shown);
  return {};
}

Result<void> change_capacity(const UpdateTableRequest& request, model::Stamp stamp, model::Table& table,
                             model::Table& shown) {
  if (auto done = check_indexes_settled(table); !done) return done;
  const model::Throughput old = table.throughput;
  const model::WarmThroughput warm = effective_warm(table.billing_mode, old, table.warm);
  if (auto done = change_throughput(table.throughput, *request.throughput, stamp, ""); !done) return done;
  table.warm = warm;
  // The service answers with the figures from before, but for the dates.
  shown.throughput = table.throughput;
  shown.throughput.read_units = old.read_units;
  shown.throughput.write_units = old.write_units;
  shown.throughput.decreases_today = old.decreases_today;
  return {};
}

// Throughput of the table itself.
Result<void> apply_throughput(const UpdateTableRequest& request, model::Stamp stamp, model::Table& table,
                              model::Table& shown) {
  const model::BillingMode before = table.billing_mode;
  const model::BillingMode mode = request.billing_mode.value_or(before);
  if (mode == model::BillingMode::kPayPerRequest && request.throughput) return throughput_on_demand();
  if (auto done = check_on_demand(request.on_demand, mode, "", TableStep::kUpdate); !done) return done;
  if (auto done = check_index_updates(table, request.indexes); !done) return done;
  if (mode != before) {
    if (auto done = change_mode(request, mode, stamp, table, shown); !done) return done;
  } else if (request.throughput) {
    if (auto done = change_capacity(request, stamp, table, shown); !done) return done;
  }
  if (!request.on_demand.empty()) {
    if (auto done = check_no_index_begins(table); !done) return done;
    change_on_demand(table.on_demand, request.on_demand);
    shown.on_demand = table.on_demand;
    if (request.on_demand.read == -1) shown.on_demand.read_units = kRemovedLimit;
    if (request.on_demand.write == -1) shown.on_demand.write_units = kRemovedLimit;
  }
  if (request.warm.empty()) return {};
  const model::WarmThroughput warm = effective_warm(table.billing_mode, table.throughput, table.warm);
  if (auto done = check_warm(request.warm, warm, ""); !done) return done;
  table.warm = warm;
  change_warm(table.warm, request.warm);
  return {};
}

// A key that is asked for again is refused only where it is named by its whole ARN. The answer still has the key from before
// (measured: aws-controllers-k8s' probes of the service, DDB-TABLE-079, 082 and 140).
Result<void> apply_encryption(const TableView& tables, const UpdateTableRequest& request, model::Stamp stamp,
                              model::Table& table) {
  if (!request.kms_key) return {};
  if (request.kms_key->empty() && table.kms_key.empty()) return invalid_parameters("Table is already encrypted by default");
  if (!table.kms_key.empty() && *request.kms_key == kms_key_arn(request.region, table.kms_key))
    return invalid_parameters(
        "Table is already encrypted with given KMSMasterKeyId. Use KMSMasterKeyId parameter if you want to change Master Key");
  // The service opens with the old key what it then closes with the new one: it needs both.
  if (auto done = check_encryption_key(tables, request.region, table); !done) return done;
  auto key = choose_encryption_key(tables, request.region, *request.kms_key, stamp);
  if (!key) return Failure(std::move(key).error());
  table.kms_key = std::move(*key);
  return {};
}

Result<std::shared_ptr<Request>> read_update_table(const json::Value& body) {
  auto request = std::make_shared<UpdateTableRequest>();
  if (auto done = read_table_name(body, *request); !done) return Failure(done.error());
  request->on_demand = read_on_demand(body);
  request->warm = read_warm(body);
  auto replicas = read_replica_updates(body);
  if (!replicas) return Failure(std::move(replicas).error());
  request->replicas = std::move(*replicas);
  request->this_region_only = json::member(body, kThisRegionOnlyMember).has_value();
  if (auto done = check_concerns(body, *request); !done) return Failure(done.error());
  if (auto done = read_billing(body, *request); !done) return Failure(done.error());
  auto stream = read_stream(body, TableStep::kUpdate);
  if (!stream) return Failure(std::move(stream).error());
  request->stream = *stream;
  auto encryption = read_encryption(body);
  if (!encryption) return Failure(std::move(encryption).error());
  request->kms_key = std::move(*encryption);
  auto indexes = read_index_updates(body);
  if (!indexes) return Failure(std::move(indexes).error());
  request->indexes = std::move(*indexes);
  if (auto done = check_index_company(*request); !done) return Failure(done.error());
  if (const auto text = read_text(body, "TableClass")) {
    const auto table_class = read_table_class(*text);
    if (!table_class) return Failure(table_class.error());
    request->table_class = *table_class;
  }
  if (const auto protection = json::member(body, "DeletionProtectionEnabled"))
    request->deletion_protection = json::truth_of(*protection);
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_update_table(const TableView& tables, const Request& request, model::Stamp stamp) {
  const auto& update = static_cast<const UpdateTableRequest&>(request);
  const model::Table* before = find_table(tables, request);
  if (before == nullptr) return table_not_found(request.table_name).error;
  if (auto done = check_changeable(*before); !done) return std::move(done).error();
  if (!update.replicas.empty()) return check_replica_updates(tables, *before, update.replicas, stamp);
  if (update.deletion_protection.value_or(false) && shown_status(tables, *before) == model::TableStatus::kDeleting)
    return table_is_being_deleted(before->name).error;
  if (update.stream && !update.stream->on && before->global() && !before->strong())
    return invalid_parameters("Disabling Stream is not allowed for a Global Table replica.").error;
  TableChange change{TableChange::Kind::kUpdate, *before};
  model::Table& table = change.table;
  if (update.stream) {
    if (auto done = change_stream(table, *update.stream, stamp, tables.stream_retention_micros()); !done)
      return std::move(done).error();
  }
  end_old_allocations(table, stamp);
  model::Table shown = table;
  if (auto done = apply_encryption(tables, update, stamp, table); !done) return std::move(done).error();
  if (auto done = apply_throughput(update, stamp, table, shown); !done) return std::move(done).error();
  if (auto done = apply_index_updates(*before, update.indexes, stamp, table, shown); !done)
    return std::move(done).error();
  // A table of the standard class says nothing of it until it had another. The answer says what it was before
  // (measured: aws-controllers-k8s' probes of the service, DDB-TABLE-284).
  const model::TableClass class_before =
      table.table_class == model::TableClass::kUnset ? model::TableClass::kStandard : table.table_class;
  if (update.table_class && *update.table_class != class_before) {
    table.table_class = *update.table_class;
    table.table_class_changed = model::Stamp{stamp.micros - stamp.micros % 1'000};
  }
  if (update.deletion_protection) shown.deletion_protection = table.deletion_protection = *update.deletion_protection;
  // All is done at once; the service is busy for a while, and answers so.
  if (update.billing_mode || update.throughput || update.table_class || update.stream || makes_or_deletes(update.indexes))
    shown.status = model::TableStatus::kUpdating;
  if (before->global() && !update.this_region_only && changes_followed_settings(*before, table)) return needs_agreement().error;
  const bool changes = table != *before;
  forget_old_decreases(shown, stamp);
  Answer answer = describe(tables, shown);
  if (!changes) return answer;
  Effects effects;
  effects.answer = std::move(answer);
  effects.tables.push_back(std::move(change));
  return effects;
}

void write_update_table_response(const Request& request, const Answer& answer, json::Writer& out) {
  const auto* table = std::get_if<TableAnswer>(&answer);
  STATOR_ASSERT(table != nullptr, "UpdateTable gives table answers");
  const auto& update = static_cast<const UpdateTableRequest&>(request);
  Pending pending;
  pending.encryption = update.kms_key.has_value();
  if (!update.warm.empty()) pending.warm.emplace_back("");
  for (const IndexUpdate& index : update.indexes) {
    if (!index.warm.empty()) pending.warm.push_back(index.name);
  }
  out.begin_object().key("TableDescription");
  write_table_description(request, *table, Detail::kWhole, pending, out);
  out.end_object();
}

}  // namespace

constinit const RecordOperation kUpdateTable("UpdateTable", kInput, true, read_update_table, evaluate_update_table,
                                             write_update_table_response);

Evaluation update_this_region(const TableView& tables, UpdateTableRequest request, model::Stamp stamp) {
  request.this_region_only = true;
  return kUpdateTable.evaluate(tables, request, stamp);
}

std::string for_this_region(std::string body) {
  json::prepend_member(kThisRegionOnlyMember, "yes", body);
  return body;
}

}  // namespace stator::api
