// Who votes in group 0: three or five of the members, spread over its zones. The other nodes follow its log as learners:
// a majority of dozens would make every change of a table wait for dozens of disks. From log format kVotersFormatVersion on group
// 0's state says who they are (NodeRecord::metadata_voter); before, every member votes. Pure.
#pragma once

#include <vector>

#include "cluster/log/log_entry.h"
#include "cluster/metadata/cluster_state.h"
#include "cluster/metadata/placement.h"

namespace stator::cluster {

// The loss of two is survived.
inline constexpr size_t kMetadataVotersMax = 5;

// Adds to the changes of an entry what follows from them for the votes: who leaves, is away or was replaced gives its vote to
// another, and a zone that has too many voters gives one to a zone that has too few. Nothing where nodes and version stay.
// The group's leader follows, one voter at a time (membership_plan.h).
void choose_metadata_voters(const ClusterState& state, const LiveNodes& live, std::vector<MetadataChange>& changes);

// Corrects a choice that was made while a node was down, or by an earlier release. Empty while a member is down, so that a
// restart moves no votes.
std::vector<MetadataChange> better_metadata_voters(const ClusterState& state, const LiveNodes& live);

}  // namespace stator::cluster
