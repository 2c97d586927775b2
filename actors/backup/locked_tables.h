// Ends the jobs that copy items into or out of a table once that table's key is disabled. Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/backup/archive_client.h"
#include "actors/backup/job_errors.h"
#include "archive/restricted_bucket.h"

namespace stator::actors {

// Returns nothing while the key can be used. The table may have been deleted, as long as it is kept for its history.
std::optional<JobFailure> failure_if_locked(const cluster::ClusterState& state, const std::string& table,
                                            const std::string& uuid);

// As archive::open_restricted(), but each use of the bucket also fails while the table is locked. `client` outlives the result.
archive::Result<std::shared_ptr<archive::ObjectStore>> open_while_unlocked(ArchiveClient& client, archive::Transfer transfer,
                                                                           std::string uuid);

}  // namespace stator::actors
