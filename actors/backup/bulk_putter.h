// Runs a bulk put from wherever its record says that it is (docs/internals/bulk_puts.md). Any number of nodes may do so at once.
// Blocks: threads of the archive only.
#pragma once

#include <string>

#include "actors/backup/archive_client.h"

namespace stator::actors {

// Succeeds once the operation has ended, in whichever way. After a failure, the next call goes on from the last recorded step.
ArchiveResult<void> run_bulk_put(ArchiveClient& client, const std::string& id);

}  // namespace stator::actors
