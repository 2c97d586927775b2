// CancelBulkOperation. It only marks the record: the job ends the operation, once it has counted the lines that are under way.
// Pure.
#include "api/operations/backups/bulk_operations.h"

namespace stator::api {
namespace {

constexpr Shape kCancelBulkInput = structure_of("CancelBulkOperationInput", kBulkOperationMembers);

Evaluation evaluate_cancel_bulk(const TableView& tables, const Request& request, model::Stamp /*now*/) {
  auto record = requested_bulk_record(tables, request);
  if (!record) return record.error();
  if (record->status != TransferStatus::kInProgress)
    return validation_error("The bulk operation cannot be cancelled: it is already " + std::string(record->status_name())).error;
  record->cancelling = true;
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("BulkOperationArn").string(bulk_operation_arn(record->region, record->id));
  out.key("BulkOperationStatus").string(record->status_name()).end_object();
  Effects effects;
  effects.answer = std::move(answer);
  effects.documents.push_back(put_bulk_record(*record));
  return effects;
}

}  // namespace

constinit const RecordOperation kCancelBulkOperation("CancelBulkOperation", kCancelBulkInput, true, read_bulk_operation,
                                                     evaluate_cancel_bulk);

}  // namespace stator::api
