// What operators see of a node: GET /cluster and GET /jobs of the admin port, and the metrics that are computed for each scrape.
// Any thread.
#pragma once

#include <memory>
#include <string>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"
#include "actors/runtime/job_board.h"
#include "net/admin/cluster_document.h"

namespace stator::actors {

class RegionControl;

net::ClusterDocument cluster_status(const ClusterView& view, bool ready, const RegionControl* region);
std::string job_status_json(const ClusterView& view, const JobBoard& board);
// The arguments must live until Metrics::remove_hooks().
void export_node_metrics(monitoring::Metrics& metrics, ClusterView& view, const NodeStorage& storage,
                         std::shared_ptr<const JobBoard> board);

}  // namespace stator::actors
