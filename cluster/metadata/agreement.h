// Compares the settings and master keys of nodes. Pure.
//
// A setting is changed by restarting the nodes one at a time, so a difference cannot shut a member out. It is reported, and a
// node that differs from the majority leads nothing.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/wire/node_profile.h"
#include "model/ids.h"

namespace stator::cluster {

using NodeProfiles = std::map<model::NodeId, NodeProfile>;

// Returns a phrase such as "lacks the master key 1f2e..., which node 2 uses" if one of the two nodes could not decrypt what the
// other encrypts. Otherwise it is empty.
std::string master_key_conflict(const NodeProfile& own, model::NodeId other_id, const NodeProfile& other);

// Returns a phrase for each difference, such as "runs with throttling off, but nodes 1, 2 with on". A setting is left out if
// `own` has its most common value, so that the odd node is the one that reports it.
std::vector<std::string> describe_differences(const NodeProfile& own, const NodeProfiles& others);

// Whether a majority of a cluster of `nodes` agree with each other, and not with `own`.
bool differs_from_majority(const NodeProfile& own, const NodeProfiles& others, size_t nodes);

// The longest stream retention among `nodes`; 0 if none reports one.
uint64_t longest_retention_s(const NodeProfiles& nodes);
// Whether another node keeps stream records for longer.
bool has_shorter_retention(const NodeProfile& own, const NodeProfiles& others);

}  // namespace stator::cluster
