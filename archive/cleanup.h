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

// Several nodes and several copies of a cluster may be making one backup, each in a folder of its own. Whoever gives up another
// one's attempt deletes its marker, and then goes on only if the attempt has no manifest. An attempt stores its manifest, and
// then goes on only if it still has its marker. So no attempt that becomes the backup has lost an object.
//
// Stores the marker, and returns the attempt's folder.
Result<std::string> begin_backup_attempt(ObjectStore& store, const std::string& id, uint64_t owner, model::Stamp now);
Result<bool> is_attempt_open(const ObjectStore& store, const std::string& folder);
// Gives up and deletes the owner's attempts that have no manifest, except `kept`.
Result<void> remove_unfinished_attempts(ObjectStore& store, const std::string& id, uint64_t owner, const std::string& kept);
// Deletes the attempts of `owner`. With `with_entry` also the backup's entry, and the attempts that name no owner.
Result<void> remove_backup(ObjectStore& store, const std::string& id, uint64_t owner, bool with_entry);

}  // namespace stator::archive
