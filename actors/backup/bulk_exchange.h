// Offers one window of a bulk put to all partitions of its table, and collects their receipts. Blocks: threads of the archive
// only.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "actors/backup/archive_client.h"
#include "api/internal/bulk_window.h"

namespace stator::actors {

// Sends the window of the record's current step. On success nobody can change its outcome any more, and every caller gets the
// same result: the receipts that have lines, each once. Those may be lines that another runner offered. A failure is `lasting` if
// a partition cannot give its receipt any more. `source`: the ARN of the lines' object. `may_write` is asked before each retry,
// which offers no lines if it returns false.
ArchiveResult<std::vector<api::BulkReceipt>> exchange_bulk_window(ArchiveClient& client, const api::BulkRecord& record,
                                                                  const std::string& source,
                                                                  std::span<const api::BulkLinePtr> lines,
                                                                  const std::function<bool()>& may_write);

}  // namespace stator::actors
