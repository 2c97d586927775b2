// The reports of lanes travel with the leaders' reports, which every node receives.
#include "actors/node/replicator_services.h"

namespace stator::actors {

Replicator::Services replicator_services(NodeContext& context, net::RegionTransport* transport, const NodeStorage& storage,
                                         const ClusterView& view, const Router& router, LeaderReports& reports,
                                         monitoring::Metrics& metrics) {
  Replicator::Services services{context, transport, *storage.readers, metrics.registry(), {}, {}, {}};
  services.report_of = [&view](model::PartitionId partition) {
    if (const auto port = view.replicas.find(partition).port; port && port->is_serving()) return port->upkeep()->lane_report();
    const auto leader = view.leaders.details(partition);
    return leader ? leader->lanes : std::string();
  };
  services.publish_reports = [&view, &reports] {
    if (!view.alone()) reports.send_all(std::nullopt);
  };
  services.is_locked = [&router](const std::string& table) {
    const RoutesPtr routes = router.routes();
    return routes && routes->map.locked().contains(table);
  };
  services.memory = storage.memory->requests;
  return services;
}

}  // namespace stator::actors
