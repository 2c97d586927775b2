// Each node judges only itself, so its peers need not agree with it about its health.
#include "actors/node/lease_exchange.h"

#include <algorithm>
#include <string>

#include "cluster/wire/health_report.h"

namespace stator::actors {

bool can_keep_jobs(const ClusterView& view) {
  const ClusterView::StatePtr state = view.state();
  const cluster::NodeRecord* self = state ? state->find(view.self()) : nullptr;
  if (self == nullptr || self->phase != cluster::NodePhase::kMember || view.handing_over) return false;
  // A drained node may well finish its jobs before it is stopped.
  if (view.verdict().without(cluster::Impairment::kDrained).gives_up_leaderships()) return false;
  // A leader of an earlier release would run the job too.
  return std::ranges::all_of(view.connections.peers(),
                             [](const auto& peer) { return (peer.second.features & cluster::kReadsJobLeases) != 0; });
}

void announce_job_leases(const ClusterView& view, const JobLeases::Names& jobs) {
  net::Mesh* link = view.link;
  if (link == nullptr) return;
  const std::string body = cluster::encode_job_leases(jobs);
  // If a message is lost, the next round repeats it or the lease expires.
  for (const model::NodeId node : view.connections.reached())
    (void)link->send(node, net::LinkClass::kControl, static_cast<uint16_t>(cluster::FrameKind::kJobLeases), body);
}

}  // namespace stator::actors
