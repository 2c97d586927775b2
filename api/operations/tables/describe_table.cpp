// DescribeTable: all that is known of a table. Evaluated by any fresh replica of group 0. Source:
// API_DescribeTable. Pure.
#include "api/operations/tables/table_operations.h"

#include <algorithm>

#include "api/operations/tables/index_updates.h"
#include "api/operations/shared/archive_record.h"
#include "api/operations/shared/init_load.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/shared/throughput.h"
#include "api/shapes/table_shapes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"TableName", &kTableNameOrArn, kRequired},
};
constexpr Shape kInput = structure_of("DescribeTableInput", kMembers);

Evaluation evaluate_describe_table(const TableView& tables, const Request& request, model::Stamp stamp) {
  const model::Table* table = find_described_table(tables, request);
  if (table == nullptr) {
    Error error = table_not_found(request.table_name).error;
    if (const auto failure = find_restore_failure(tables, request.table_name, stamp)) error.message += ". " + *failure;
    return error;
  }
  TableAnswer answer = describe(tables, *table);
  if (!passes_init_load(*table, TableUse::kItems, request)) answer.table.status = model::TableStatus::kCreating;
  if (table->restore) answer.wait_reason = find_wait_reason(tables, "restore/" + table->uuid);
  if (answer.wait_reason.empty() && std::ranges::any_of(table->global_indexes, &model::GlobalIndex::backfilling))
    answer.wait_reason = find_wait_reason(tables, "index_build/" + table->uuid);
  forget_old_decreases(answer.table, stamp);
  end_old_allocations(answer.table, stamp);
  return Answer(std::move(answer));
}

void write_describe_table_response(const Request& request, const Answer& answer, json::Writer& out) {
  const auto* table = std::get_if<TableAnswer>(&answer);
  STATOR_ASSERT(table != nullptr, "DescribeTable gives table answers");
  out.begin_object().key("Table");
  // A deleted table that an injected fault still shows may come without its keys.
  const Detail detail = table->table.key.partition_key.name.empty() ? Detail::kDeleted : Detail::kWhole;
  write_table_description(request, *table, detail, {}, out);
  out.end_object();
}

}  // namespace

constinit const RecordOperation kDescribeTable("DescribeTable", kInput, false, read_table_request, evaluate_describe_table,
                                               write_describe_table_response);

}  // namespace stator::api
