// DeleteTable: drops a table and its items, unless it is protected. Evaluated by group 0's leader. Source:
// API_DeleteTable. Pure.
#include "api/operations/tables/table_operations.h"

#include <algorithm>

#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/init_load.h"
#include "api/operations/shared/kinesis_destination.h"
#include "api/operations/shared/resource_policy.h"
#include "api/operations/shared/table_description.h"
#include "api/regions/replica_description.h"
#include "api/regions/strong_tables.h"
#include "api/shapes/table_shapes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"TableName", &kTableNameOrArn, kRequired},
};
constexpr Shape kInput = structure_of("DeleteTableInput", kMembers);

Evaluation evaluate_delete_table(const TableView& tables, const Request& request, model::Stamp stamp) {
  const model::Table* table = find_described_table(tables, request);
  if (table == nullptr) return table_not_found(request.table_name).error;
  if (auto done = check_changeable(*table); !done) return std::move(done).error();
  if (table->strong()) return lone_strong_deletion().error;
  // The service's backups are there at once, and outlive their table. Here its items are still to be read.
  if (is_being_backed_up(tables, *table))
    return resource_in_use("Attempt to change a resource which is still in use: Table is being backed up: " + table->name).error;
  if (table->deletion_protection && table->global()) return replica_is_protected(table->name, own_region_of(*table)).error;
  if (table->deletion_protection && init_mark_of(*table).empty())  // an unfinished table has nothing to protect
    return validation_error(
               "Resource cannot be deleted as it is currently protected against deletion. Disable deletion "
               "protection first.")
        .error;
  const auto active = [](const model::GlobalIndex& index) { return index.status == model::TableStatus::kActive; };
  if (!std::ranges::all_of(table->global_indexes, active))
    return resource_in_use(
               "Attempt to change a resource which is still in use: Cannot delete table while indexes are being created, "
               "updated, or deleted.")
        .error;
  TableChange change{TableChange::Kind::kDelete, *table};
  change.table.status = model::TableStatus::kDeleting;
  Effects effects;
  effects.answer = TableAnswer{change.table, tables.counts(*table), {}};
  auto recovery = find_recovery(tables, *table);
  change.table.archived = recovery.has_value();
  forget_restore_failure(tables, table->name, effects);
  if (recovery) {
    if (auto done = check_no_restore_waits(tables, *table, *recovery); !done) return std::move(done).error();
    recovery->disabled = stamp;
    effects.documents.push_back(put_recovery(table->uuid, *recovery));
    effects.documents.push_back(put_backup(last_backup(tables, *table, stamp)));
  }
  if (auto kinesis = end_kinesis_destinations(tables, *table)) effects.documents.push_back(std::move(*kinesis));
  effects.tables.push_back(std::move(change));
  const model::DocumentId insights{model::DocumentKind::kContributorInsights, table->uuid};
  if (tables.document(insights) != nullptr) effects.documents.push_back({insights, std::nullopt});
  end_resource_policies(tables, *table, effects.documents);
  return effects;
}

void write_delete_table_response(const Request& request, const Answer& answer, json::Writer& out) {
  const auto* table = std::get_if<TableAnswer>(&answer);
  STATOR_ASSERT(table != nullptr, "DeleteTable gives table answers");
  out.begin_object().key("TableDescription");
  write_table_description(request, *table, Detail::kDeleted, {}, out);
  out.end_object();
}

}  // namespace

constinit const RecordOperation kDeleteTable("DeleteTable", kInput, true, read_table_request, evaluate_delete_table,
                                             write_delete_table_response);

}  // namespace stator::api
