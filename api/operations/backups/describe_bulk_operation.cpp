// DescribeBulkOperation: also of a table that is gone. Pure.
#include "api/operations/backups/bulk_operations.h"

namespace stator::api {
namespace {

constexpr Shape kDescribeBulkInput = structure_of("DescribeBulkOperationInput", kBulkOperationMembers);

Evaluation evaluate_describe_bulk(const TableView& tables, const Request& request, model::Stamp /*now*/) {
  const auto record = requested_bulk_record(tables, request);
  if (!record) return record.error();
  return Answer(StaticAnswer{describe_bulk_record(*record)});
}

}  // namespace

constinit const RecordOperation kDescribeBulkOperation("DescribeBulkOperation", kDescribeBulkInput, false, read_bulk_operation,
                                                       evaluate_describe_bulk);

}  // namespace stator::api
