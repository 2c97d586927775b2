// What a bulk put writes to its output bucket. Each object's name and content follow from what group 0 and the partitions have
// logged, so a write that is repeated or late changes nothing. Any thread; calls block.
//
//   PREFIX/AWSDynamoDB/BulkOperation/ACCOUNT:ID/_started, manifest-files.json
//                                    ACCOUNT:ID-OBJECT/output/errors/output-STEP.json.gz
//                                    ACCOUNT:ID-OBJECT/output/condition-check-failures/output-STEP.json.gz
#pragma once

#include <span>
#include <string>

#include "api/internal/bulk_window.h"
#include "archive/object_store.h"

namespace stator::archive {

std::string bulk_source_arn(const api::BulkRecord& record, const api::BulkObject& object);

// Shows that the bucket takes objects, before the first line is written.
Result<void> put_bulk_marker(ObjectStore& bucket, const api::BulkRecord& record);
// `receipts`: those of the record's current step.
Result<void> put_bulk_reports(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkReceipt> receipts);
Result<void> put_bulk_manifest(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkObject> objects);

}  // namespace stator::archive
