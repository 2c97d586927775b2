// What the Replicator (regions/replicator.h) gets from its node.
#pragma once

#include "actors/node/leader_reports.h"
#include "actors/node/node_storage.h"
#include "actors/regions/replicator.h"

namespace stator::actors {

// `transport` may be null. All of it is used until the node stops.
Replicator::Services replicator_services(NodeContext& context, net::RegionTransport* transport, const NodeStorage& storage,
                                         const ClusterView& view, const Router& router, LeaderReports& reports,
                                         monitoring::Metrics& metrics);

}  // namespace stator::actors
