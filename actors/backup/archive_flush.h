// Gets the last changes of all tables with point-in-time recovery into the archive before a node stops.
//
// The node asks through group 0, and each table's own node does the work. It waits for the tables of other nodes too, because
// they may have no majority once it is gone.
#pragma once

#include <functional>

#include "actors/backup/archive_client.h"
#include "api/operations/shared/backup_record.h"

namespace stator::actors {

// Whether a node that asked at `flush` still waits for a visit of this table.
bool is_flush_pending(const ArchiveServices& services, const api::RecoveryRecord& recovery, model::Stamp flush);

// Whether any table has point-in-time recovery.
bool has_history_to_flush(const ArchiveServices& services);

// Blocks until the archive has all writes so far, `can_serve` is false, or a few seconds have passed. Logs what is missing.
void flush_archive(const ArchiveServices& services, const std::function<bool()>& can_serve);

}  // namespace stator::actors
