// What a bulk put writes to its output bucket. Each object's name and content follow from what group 0 and the partitions have
// logged, so a write that is repeated or late changes nothing. Any thread; calls block.
//
//   PREFIX/AWSDynamoDB/BulkOperation/ACCOUNT:ID/_started, manifest-files.json
//                                    ACCOUNT:ID-OBJECT/output/errors/output-STEP.json.gz
//                                    ACCOUNT:ID-OBJECT/output/condition-check-failures/output-STEP.json.gz
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "api/internal/bulk_window.h"
#include "archive/object_store.h"

namespace stator::archive {

// An empty object with this key shows that the bucket takes objects, before the first line is written.
std::string bulk_marker_key(const api::BulkRecord& record);
Result<void> put_bulk_manifest(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkObject> objects);

// The reports of one runner. After an earlier copy of the data was put back, the bucket has reports of steps that will be taken
// again, with other outcomes. They cannot be told from those of a runner that is ahead, so each is deleted only when the outcome
// of its step is known. One thread at a time.
class BulkReports {
 public:
  // `receipts`: those of the record's current step. In the phase kReporting there are none, and no later step has any.
  Result<void> settle(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkReceipt> receipts);

 private:
  Result<void> find_unconfirmed(const ObjectStore& bucket, const api::BulkRecord& record);
  Result<void> put(ObjectStore& bucket, const api::BulkRecord& record, const std::string& kind,
                   std::span<const api::BulkReceipt> receipts, std::string api::BulkReceipt::* lines);

  bool listed_ = false;
  std::set<std::pair<uint64_t, std::string>> unconfirmed_;  // the step and the name of each
};

}  // namespace stator::archive
