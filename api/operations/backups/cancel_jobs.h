// CancelJobs ends the long jobs of a table, and CancelBackup one backup (docs/operate/backups.md). Not operations of DynamoDB.
// Pure.
#pragma once

#include "api/operations/shared/record_operation.h"

namespace stator::api {

extern const RecordOperation kCancelJobs;
extern const RecordOperation kCancelBackup;

}  // namespace stator::api
