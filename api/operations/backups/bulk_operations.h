// The operations on bulk puts. They read and change group 0's records (bulk_record.h); actors/backup/bulk_putter.h does the work.
// Sources: the API's model and the developer guide. The texts of errors are our own. Pure.
#pragma once

#include <memory>
#include <string>

#include "api/operations/shared/bulk_record.h"
#include "api/operations/shared/record_operation.h"

namespace stator::api {

struct StartBulkPutRequest : Request {
  BulkRecord record;  // as far as the request says it
};

// Of DescribeBulkOperation and CancelBulkOperation.
struct BulkOperationRequest : Request {
  std::string id;
};
inline constexpr Shape kBulkOperationArn = string_of("BulkOperationArn", {37, 1024});
inline constexpr Member kBulkOperationMembers[] = {{"BulkOperationArn", &kBulkOperationArn, kRequired}};
Result<std::shared_ptr<Request>> read_bulk_operation(const json::Value& body);
Result<BulkRecord> requested_bulk_record(const TableView& tables, const Request& request);

extern const RecordOperation kCancelBulkOperation;
extern const RecordOperation kDescribeBulkOperation;
extern const RecordOperation kListBulkOperations;
extern const RecordOperation kStartBulkPutItems;

}  // namespace stator::api
