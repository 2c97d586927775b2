// DescribeBulkOperation: also of a table that is gone. Pure.
#include "api/operations/backups/bulk_operations.h"
#include "api/operations/shared/archive_record.h"

namespace stator::api {
namespace {

constexpr Shape kDescribeBulkInput = structure_of("DescribeBulkOperationInput", kBulkOperationMembers);

Evaluation evaluate_describe_bulk(const TableView& tables, const Request& request, model::Stamp /*now*/) {
  const auto record = requested_bulk_record(tables, request);
  if (!record) return record.error();
  if (record->status == TransferStatus::kInProgress)
    return Answer(StaticAnswer{with_wait_reason(tables, "bulk_put/" + record->id, describe_bulk_record(*record))});
  return Answer(StaticAnswer{describe_bulk_record(*record)});
}

}  // namespace

constinit const RecordOperation kDescribeBulkOperation("DescribeBulkOperation", kDescribeBulkInput, false, read_bulk_operation,
                                                       evaluate_describe_bulk);

}  // namespace stator::api
