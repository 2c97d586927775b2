// What both operations on continuous backups answer. Pure.
#pragma once

#include <optional>
#include <string>

#include "api/operations/shared/backup_record.h"

namespace stator::api {

// `recovery`: where recovery to a point in time is on.
StaticAnswer continuous_backups(const std::optional<RecoveryRecord>& recovery, model::Stamp now);
// The first moment that can be restored: none is older than the table's period. Until the items were read once, the moment at
// which recovery was turned on.
model::Stamp earliest_restorable(const RecoveryRecord& recovery, model::Stamp now);
// If no timeline has that time because it lies between two of them: a sentence that says so.
std::optional<std::string> gap_at(const RecoveryRecord& recovery, model::Stamp time);
// The moment that a restore to a whole second gets and reports: the start of that second, or a later moment in it if the timeline
// begins within it. Requires that the second is in no gap.
model::Stamp moment_in_second(const RecoveryRecord& recovery, model::Stamp second, model::Stamp now);

}  // namespace stator::api
