// One function for each way in which requests name their resources. The registry pairs it with operations whose requests have
// the type that it casts to.
#include "api/access/request_demands.h"

#include <algorithm>

#include "api/access/bulk_demands.h"
#include "api/access/group_demands.h"
#include "api/access/request_facts.h"
#include "api/access/snapshot_demand.h"
#include "api/arn.h"
#include "api/internal/groups_table.h"
#include "api/internal/trigger_operations.h"
#include "api/operations/backups/export_operations.h"
#include "api/operations/backups/import_operations.h"
#include "api/operations/backups/restored_table.h"
#include "api/operations/items/batch_operation.h"
#include "api/operations/items/write_operation.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/init_load.h"
#include "api/operations/shared/record_request.h"
#include "api/operations/shared/records.h"
#include "api/operations/shared/resource_policy.h"
#include "api/operations/streams/kinesis_request.h"
#include "api/operations/tables/contributor_insights.h"
#include "api/operations/tables/create_table.h"
#include "api/operations/tables/update_table.h"
#include "api/partiql/request.h"
#include "api/regions/region_records.h"
#include "api/regions/replica_scaling.h"
#include "api/registry/operation_properties.h"
#include "api/scaling/scaling_request.h"
#include "model/server_tags.h"

namespace stator::access {
namespace {

using api::Request;
using api::TableView;

// What a restored table is filled with.
constexpr std::string_view kRestoring[] = {"dynamodb:Scan",          "dynamodb:Query",      "dynamodb:GetItem",
                                           "dynamodb:PutItem",       "dynamodb:UpdateItem", "dynamodb:DeleteItem",
                                           "dynamodb:BatchWriteItem"};

Demand& add_demand(Demands& out, std::string_view action, ConditionKeys keys, std::string_view table) {
  Demand& demand = out.emplace_back();
  demand.action = action;
  demand.keys = keys;
  demand.table = table;
  return demand;
}
Demand& add_demand(Demands& out, const Rule& rule, std::string_view table) {
  return add_demand(out, rule.actions, rule.keys, table);
}

// An empty name leaves the demand on the table.
void narrow_to(Demand& demand, std::string_view below, std::string_view name) {
  if (name.empty()) return;
  demand.below = below;
  demand.name = name;
}

Demand on_arn(std::string_view action, std::string arn) {
  Demand demand{action};
  demand.arn = std::move(arn);
  return demand;
}

// The item that a failed condition returns counts as ReturnValues ALL_OLD ("Using IAM with DynamoDB transactions", example 4).
// A request that also returns something on success must be allowed both.
void add_failure_of_last(bool returns_on_success, Demands& out) {
  if (returns_on_success) out.push_back(Demand(out.back()));
  out.back().on_failure = true;
}

void add_failure_of_item(const Request& request, Demands& out) {
  if (!static_cast<const api::ItemOperation&>(*request.operation).writes()) return;
  const auto& write = static_cast<const api::WriteRequest&>(request);
  if (write.return_old_on_failure) add_failure_of_last(write.return_values != api::ReturnValues::kNone, out);
}

// --- items

void on_nothing(const Rule& rule, const Request&, const TableView&, Demands& out) { add_demand(out, rule, {}); }

void on_table(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  add_demand(out, rule, request.table_name);
}

void on_item(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  add_demand(out, rule, request.table_name);
  add_failure_of_item(request, out);
}

void on_page(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  const auto& index = static_cast<const api::PageRequest&>(request).index_name;
  narrow_to(add_demand(out, rule, request.table_name), "index", index.value_or(""));
}

void on_each_table(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  const auto& batch = static_cast<const api::BatchRequest&>(request);
  for (uint32_t i = 0; i < batch.groups.size(); ++i)
    add_demand(out, rule, batch.parts[batch.groups[i].first]->table_name).part = i;
}

std::string_view action_of_part(const Rule& rule, const Request& part) {
  if (!static_cast<const api::ItemOperation&>(*part.operation).writes()) return rule.actions;
  return static_cast<const api::WriteOperation&>(*part.operation).transaction_action();
}

void on_each_action(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  for (const api::RequestPtr& part : static_cast<const api::BatchOperation&>(*request.operation).parts(request)) {
    Demand& demand = add_demand(out, action_of_part(rule, *part), rule.keys, part->table_name);
    demand.of = part.get();
    demand.enclosed_by = request.operation->name();
    add_failure_of_item(*part, out);
  }
}

std::string_view action_of(partiql::StatementKind kind) {
  switch (kind) {
    case partiql::StatementKind::kSelect:
      return "dynamodb:PartiQLSelect";
    case partiql::StatementKind::kInsert:
      return "dynamodb:PartiQLInsert";
    case partiql::StatementKind::kUpdate:
      return "dynamodb:PartiQLUpdate";
    case partiql::StatementKind::kDelete:
      return "dynamodb:PartiQLDelete";
    case partiql::StatementKind::kExists:
      break;
  }
  return "dynamodb:ConditionCheckItem";
}

void on_statements(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  const auto add = [&](const partiql::StatementRequest& one) {
    const partiql::Statement& statement = one.statement;
    Demand& demand = add_demand(out, action_of(statement.kind), rule.keys, one.table_name);
    narrow_to(demand, "index", statement.index.value_or(""));
    demand.of = &one;
    demand.enclosed_by = request.operation->name();  // only ExecuteTransaction has the key
    if (one.return_old_on_failure && statement.writes())
      add_failure_of_last(statement.returning != partiql::Returning::kNothing, out);
  };
  const auto* list = dynamic_cast<const partiql::StatementListRequest*>(&request);
  if (list == nullptr) return add(static_cast<const partiql::StatementRequest&>(request));
  for (const partiql::StatementPtr& one : list->statements) {
    if (!one->table_name.empty()) add(*one);  // the others could not be parsed, and are answered with that
  }
}

// --- tables

void add_tag_facts(const Request& request, Facts& facts) {
  api::TagChanges changes = request.tag_changes();
  facts.tags = std::move(changes.added);
  facts.tag_keys = std::move(changes.removed);
  for (const auto& [key, value] : facts.tags) facts.tag_keys.push_back(key);
}

void add_server_tag_demand(const Request& request, Demands& out) {
  Facts facts;
  add_tag_facts(request, facts);
  if (std::ranges::any_of(facts.tag_keys, model::is_server_tag))
    add_demand(out, "dynamodb:UpdateTable", kNoKeys, request.table_name);
}

void on_resource_arn(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  narrow_to(add_demand(out, rule, request.table_name), "stream", static_cast<const api::ResourceRequest&>(request).label);
}

void on_tagged_table(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  on_resource_arn(rule, request, tables, out);
  add_server_tag_demand(request, out);
}

void on_new_table(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  const auto& created = static_cast<const api::CreateTableRequest&>(request);
  add_demand(out, rule, request.table_name);
  if (!created.table.tags.empty()) add_demand(out, "dynamodb:TagResource", kRequestTags, request.table_name);
  add_server_tag_demand(request, out);
  if (!created.resource_policy.empty()) add_demand(out, "dynamodb:PutResourcePolicy", kRequestTags, request.table_name);
  if (request.table_name == api::kGroupsTable) std::ranges::move(creating_groups_table(tables, created), std::back_inserter(out));
}

// The other region does not authorize again, so the caller needs here what AWS asks of it there ("Using IAM with global tables").
void on_updated_table(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  add_demand(out, rule, request.table_name);
  for (const api::ReplicaUpdate& update : static_cast<const api::UpdateTableRequest&>(request).replicas.actions) {
    // The items come from the table here, so its policy and tags count too.
    const auto need = [&](std::string_view name) {
      add_demand(out, name, kNoKeys, request.table_name);
      if (update.region != request.region) add_demand(out, name, kNoKeys, request.table_name).region = update.region;
    };
    if (update.action == api::ReplicaUpdate::Action::kUpdate) {
      if (update.region != request.region) add_demand(out, rule, request.table_name).region = update.region;
    } else if (update.action == api::ReplicaUpdate::Action::kCreate) {
      need("dynamodb:CreateTable");
      need("dynamodb:CreateTableReplica");
      std::ranges::for_each(kRestoring, need);
      if (update.witness) need("dynamodb:CreateGlobalTableWitness");
    } else {
      need("dynamodb:DeleteTableReplica");
      if (update.action == api::ReplicaUpdate::Action::kDelete) need("dynamodb:DeleteTable");
      if (update.witness) need("dynamodb:DeleteGlobalTableWitness");
    }
  }
}

void on_scaled_replicas(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  add_demand(out, rule, request.table_name);
  for (const api::ScalingUpdate& update : static_cast<const api::ReplicaScalingRequest&>(request).updates) {
    if (!update.region.empty() && update.region != request.region && update.region != out.back().region)
      add_demand(out, rule, request.table_name).region = update.region;
  }
}

void on_insights(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  narrow_to(add_demand(out, rule, request.table_name), "index", static_cast<const api::InsightsRequest&>(request).index);
}

void on_global_table(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  out.push_back(on_arn(rule.actions, "arn:aws:dynamodb::" + std::string(kAccount) + ":global-table/" + request.table_name));
}

// --- streams

void on_stream(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  narrow_to(add_demand(out, rule, request.table_name), "stream", static_cast<const api::StreamRequest&>(request).label);
}

void on_current_stream(const Rule&, const Request& request, const TableView& tables, Demands& out) {
  const model::Table* table = tables.find(request.table_name);
  const model::Stream* stream = table == nullptr ? nullptr : table->client_stream();
  out.push_back(reading_stream(request.table_name, stream == nullptr ? "*" : stream->label()));
}

void on_new_destination(const Rule&, const Request& request, const TableView&, Demands& out) {
  std::ranges::move(delivering_to_kinesis(request.table_name, static_cast<const api::KinesisRequest&>(request).stream),
                    std::back_inserter(out));
}

void on_new_trigger(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  add_demand(out, rule, request.table_name);
  on_current_stream(rule, request, tables, out);
  if (static_cast<const api::TriggerRequest&>(request).trigger.from_snapshot)
    out.push_back(scanning_whole_table(request.table_name));
}

// An update takes the records away from the trigger's previous recipient, as a deletion does.
void on_updated_trigger(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  add_demand(out, rule, request.table_name);
  add_demand(out, "dynamodb:DeleteTrigger", rule.keys, request.table_name);
  on_current_stream(rule, request, tables, out);
}

// A trigger that does not exist is on no table.
void on_trigger(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  add_demand(out, rule, api::table_of_trigger(tables, static_cast<const api::TriggerRequest&>(request).trigger.name));
}

// --- backups, exports and imports

// A record has the tags of its table, and never those of a later table of that name. A backup keeps those that it was made with.
void add_record(const Rule& rule, std::string_view kind, const api::RecordName& name, const TableView& tables, Demands& out) {
  Demand& demand = add_demand(out, rule, name.table);
  narrow_to(demand, kind, name.id);
  const model::Table* table = tables.find(name.table);
  if (const auto backup = kind == "backup" ? api::find_backup(tables, name.id) : std::nullopt) {
    if (table == nullptr || table->uuid != backup->table.uuid) demand.tags = backup->table.tags;
  } else if (const auto exported = kind == "export" ? api::find_export(tables, name.id) : std::nullopt) {
    if (table != nullptr && table->uuid != exported->uuid) demand.tags.emplace();
  } else if (const auto imported = kind == "import" ? api::find_import(tables, name.id) : std::nullopt) {
    if (table != nullptr && table->created > imported->started) demand.tags.emplace();
  }
}

void on_record(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  const auto& asked = static_cast<const api::RecordRequest&>(request);
  add_record(rule, asked.kind, asked.record, tables, out);
}

// Cancelling the last backup of a deleted table destroys its only copy, so a policy that denies deleting backups must stop it.
void on_cancelled_backup(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  on_record(rule, request, tables, out);
  on_record({"dynamodb:DeleteBackup", rule.resources, rule.keys}, request, tables, out);
}

void on_all_backups(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  narrow_to(add_demand(out, rule, request.table_name.empty() ? "*" : request.table_name), "backup", "*");
}

// Both regions authorize a restore between them. Each knows the tags and the policy of its own table only.
void place_in(const std::string& region, Demand& demand) {
  demand.region = region;
  demand.tags.emplace();
}

// REQUIRES: the last demand is for the source.
void add_restore_target(const Request& request, const TableView& tables, Demands& out) {
  const auto& restore = static_cast<const api::RestoreRequest&>(request);
  Demand& source = out.back();
  if (api::find_paired_region(tables, restore.source_region)) place_in(restore.source_region, source);
  const auto own = api::find_own_region(tables);
  const bool for_other_region = own && own->name == restore.source_region && api::find_paired_region(tables, request.region);
  if (for_other_region)
    source.arn = api::table_arn(restore.source_region, source.table) + (source.name.empty() ? "" : "/backup/" + source.name);
  for (const std::string_view action : kRestoring) {
    Demand& target = add_demand(out, action, kNoKeys, restore.target);
    if (for_other_region) place_in(request.region, target);
  }
}

void on_restored_backup(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  add_record(rule, "backup", static_cast<const api::RestoreBackupRequest&>(request).backup, tables, out);
  add_restore_target(request, tables, out);
}

void on_restored_table(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  add_demand(out, rule, request.table_name);
  add_restore_target(request, tables, out);
}

void on_loaded_table(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  add_demand(out, rule, request.table_name);
  for (const std::string_view action : kRestoring) add_demand(out, action, kNoKeys, request.table_name);
}

void on_table_to_load(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  on_loaded_table(rule, request, tables, out);
  on_new_table({"dynamodb:CreateTable", kOnNewTable, kRequestTags}, request, tables, out);
  if (static_cast<const api::CreateTableRequest&>(request).table.time_to_live.enabled)
    add_demand(out, "dynamodb:UpdateTimeToLive", kNoKeys, request.table_name);
}

// The names of the objects are not known yet. The job asks again for each of them.
void on_exported_table(const Rule&, const Request& request, const TableView&, Demands& out) {
  const api::ExportRecord& record = static_cast<const api::ExportTableRequest&>(request).record;
  std::ranges::move(exporting_object(request.table_name, record.bucket, record.folder()), std::back_inserter(out));
}

void on_imported_table(const Rule&, const Request& request, const TableView&, Demands& out) {
  const api::ImportRecord& record = static_cast<const api::ImportTableRequest&>(request).record;
  std::ranges::move(importing_object(request.table_name, record.bucket, record.prefix), std::back_inserter(out));
}

// --- Application Auto Scaling

// A target that does not exist yet has the id "*".
void add_target(const Rule& rule, const Request& request, std::optional<api::ScalableTarget> target, Demands& out) {
  if (!target) target.emplace().id = "*";
  Demand& demand = out.emplace_back(on_arn(rule.actions, api::scalable_target_arn(request.region, *target)));
  demand.keys = rule.keys;
  demand.tags.emplace(target->tags.begin(), target->tags.end());
}

void on_all_targets(const Rule& rule, const Request& request, const TableView&, Demands& out) {
  add_target(rule, request, std::nullopt, out);
}

void on_scalable_target(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  add_target(rule, request, api::find_scalable_target(tables, static_cast<const api::ScalingRequest&>(request).id()), out);
}

// Who has a table scaled changes it.
void on_scaled_table(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  on_scalable_target(rule, request, tables, out);
  add_demand(out, "dynamodb:UpdateTable", kNoKeys, request.table_name);
}

void on_tagged_target(const Rule& rule, const Request& request, const TableView& tables, Demands& out) {
  auto target = api::find_tagged_target(tables, static_cast<const api::ScalingTagsRequest&>(request).arn);
  add_target(rule, request, target ? std::optional(std::move(*target)) : std::nullopt, out);
}

}  // namespace

constinit const Resources kOnNothing{"*", on_nothing};
constinit const Resources kOnTable{"table", on_table};
constinit const Resources kOnItem{"table", on_item};
constinit const Resources kOnPage{"table", on_page};
constinit const Resources kOnIndex{"index", on_page};
constinit const Resources kOnEachTable{"table", on_each_table};
constinit const Resources kOnEachAction{"table", on_each_action};
constinit const Resources kOnStatements{"table", on_statements};
constinit const Resources kOnNewTable{"table", on_new_table};
constinit const Resources kOnTaggedTable{"table", on_tagged_table};
constinit const Resources kOnUpdatedTable{"table", on_updated_table};
constinit const Resources kOnScaledReplicas{"table", on_scaled_replicas};
constinit const Resources kOnInsights{"table", on_insights};
constinit const Resources kOnResourceArn{"table", on_resource_arn};
constinit const Resources kOnGlobalTable{"global-table", on_global_table};
constinit const Resources kOnStream{"stream", on_stream};
constinit const Resources kOnCurrentStream{"stream", on_current_stream};
constinit const Resources kOnNewDestination{"table", on_new_destination, true};
constinit const Resources kOnBackup{"backup", on_record};
constinit const Resources kOnCancelledBackup{"backup", on_cancelled_backup};
constinit const Resources kOnAllBackups{"backup", on_all_backups};
constinit const Resources kOnRestoredBackup{"backup", on_restored_backup};
constinit const Resources kOnRestoredTable{"table", on_restored_table};
constinit const Resources kOnLoadedTable{"table", on_loaded_table};
constinit const Resources kOnTableToLoad{"table", on_table_to_load};
constinit const Resources kOnExport{"export", on_record};
constinit const Resources kOnExportedTable{"table", on_exported_table, true};
constinit const Resources kOnImport{"import", on_record};
constinit const Resources kOnImportedTable{"table", on_imported_table, true};
constinit const Resources kOnNewTrigger{"table", on_new_trigger, true};
constinit const Resources kOnUpdatedTrigger{"table", on_updated_trigger, true};
constinit const Resources kOnTrigger{"table", on_trigger};
constinit const Resources kOnScalableTarget{"scalable-target", on_scalable_target};
constinit const Resources kOnScaledTable{"scalable-target", on_scaled_table};
constinit const Resources kOnTaggedTarget{"scalable-target", on_tagged_target};
constinit const Resources kOnAllTargets{"scalable-target", on_all_targets};

api::Result<void> check_client_tags(const Request& request) {
  if (request.operation->kind() != api::OperationKind::kTables) return {};
  const api::TagChanges tags = request.tag_changes();
  if (tags.stored) return {};  // a stored definition may have the tag, and is loaded without it (recreated_table)
  // `stator init` marks a table that it creates, and renews that mark. A mark on any other table would get it deleted.
  const bool creates = api::properties_of(*request.operation).status_role == api::StatusRole::kCreates;
  const bool may_mark = creates || !api::init_load_of(request).empty();
  const auto is_refused = [&](const auto& tag) {
    return tag.first == model::kLoadingTag && (!may_mark || api::init_load_of_mark(tag.second).empty());
  };
  if (std::ranges::none_of(tags.added, is_refused)) return {};
  return api::validation_error("The tag " + std::string(model::kLoadingTag) + " is set only by the server");
}

Facts facts_of(const Request& request, const Demand& demand, const api::FindTable& tables) {
  const Request& part = demand.of == nullptr ? request : *demand.of;
  Facts facts;
  if (const auto* statement = dynamic_cast<const partiql::StatementRequest*>(&part)) {
    facts = statement_facts(*statement, tables(part.table_name));
  } else if (const auto* batch = dynamic_cast<const api::BatchRequest*>(&part)) {
    facts = batch_facts(*batch, demand.part, tables);
  } else if (part.operation->kind() == api::OperationKind::kItem) {
    facts = item_facts(part, tables(part.table_name));
  } else if (part.operation->kind() == api::OperationKind::kPage) {
    facts = page_facts(static_cast<const api::PageRequest&>(part), tables(part.table_name));
  } else {
    add_tag_facts(part, facts);
  }
  if (demand.on_failure) facts.return_values = "ALL_OLD";
  facts.enclosing_operation = demand.enclosed_by;
  return facts;
}

Demand reading_stream(std::string_view table, std::string_view label) {
  return {"dynamodb:GetRecords", std::string(table), "stream", std::string(label)};
}

Demands delivering_to_kinesis(std::string_view table, std::string_view stream_arn) {
  // Records go to the stream of that name at the server's one endpoint, whatever the ARN's partition is.
  const auto stream = api::read_kinesis_arn(stream_arn).value_or(api::KinesisStreamName{});
  std::string arn = std::string("arn:aws:kinesis:").append(stream.region).append(":").append(kAccount);
  return {{"dynamodb:EnableKinesisStreamingDestination", std::string(table)},
          on_arn("kinesis:PutRecords", arn.append(":stream/").append(stream.name))};
}

Demands exporting_object(std::string_view table, std::string_view bucket, std::string_view key) {
  return {{"dynamodb:ExportTableToPointInTime", std::string(table)}, writing_object(bucket, key)};
}

Demands importing_object(std::string_view table, std::string_view bucket, std::string_view key) {
  return {{"dynamodb:ImportTable", std::string(table)}, reading_object(bucket, key)};
}

}  // namespace stator::access
