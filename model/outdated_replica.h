// A replica of a global table is outdated if its region was started on an older copy of its data folders, and lacks writes that
// can no longer be repaired (docs/internals/regions.md). It is stored as an active member that is `filling`. Pure.
#pragma once

#include <string>

#include "model/replication.h"

namespace stator::model {

// Whether it was found to be outdated, and no operator has begun to remove it.
inline bool is_outdated(const Replication& replication) {
  const RegionMember* self = replication.find(replication.self);
  return replication.filling && self != nullptr && self->state == MemberState::kActive;
}

// The cause and the remedy, for clients, logs and the status.
inline std::string outdated_replica_text(const std::string& table, const std::string& region) {
  return "The replica of " + table + " in " + region +
         " is outdated: its region was started on an older copy of its data folders. Delete the replica and create it again "
         "from another region, or disassociate it to keep its items as an independent table";
}

}  // namespace stator::model
