// Cleanup: what keeps a timeline's manifest small, and what deletes from an archive. Manifests go before the objects that they
// name, so whatever is interrupted leaves nothing that looks restorable and is not.
#pragma once

#include <string>

#include "archive/catalog.h"

namespace stator::archive {

// Moves the objects that `progress` names itself into a list of their own, once they are many. The caller stores `progress`.
Result<void> move_changes_to_list(ObjectStore& store, const std::string& recovery, Progress& progress);

// Takes out of `progress` what serves only times before `horizon`. The newest base before it stays: all after it is made of that.
Result<void> drop_before(const ObjectStore& store, model::Stamp horizon, Progress& progress);
// Deletes what `progress`, which is stored, does not need. Bases that were begun within a day of `now` may be unfinished.
Result<void> remove_unneeded(ObjectStore& store, const std::string& recovery, const Progress& progress, model::Stamp now);

Result<void> remove_timeline(ObjectStore& store, const std::string& recovery, const Progress& progress);

// Copies of a cluster may be making the same backup, so the folder of an attempt names its owner.
std::string attempt_folder(const std::string& id, uint64_t owner, model::Stamp now);
// If another owner has finished the backup too, makes `entry` name that one's attempt, and returns true.
Result<bool> hand_over_backup(ObjectStore& store, const std::string& id, BackupEntry entry);
// Deletes the attempts of `owner`. With `with_entry` also the backup's entry, and the attempts that name no owner.
Result<void> remove_backup(ObjectStore& store, const std::string& id, uint64_t owner, bool with_entry);

}  // namespace stator::archive
