// Connects the leases of jobs (actors/runtime/job_leases.h) to the node's health and to its peers. Any thread.
#pragma once

#include "actors/metadata/cluster_view.h"
#include "actors/runtime/job_leases.h"

namespace stator::actors {

// Whether this node may go on with jobs of tables that another node leads.
bool can_keep_jobs(const ClusterView& view);
void announce_job_leases(const ClusterView& view, const JobLeases::Names& jobs);

}  // namespace stator::actors
