// VerdictBoard: this node's verdict and its peers' reports, as HealthKeeper (actors/node/health_keeper.h) has published them. Any
// thread may read it. ClusterView::verdict_of() is the usual way in.
#pragma once

#include <atomic>
#include <map>

#include "cluster/wire/health_report.h"
#include "os/published.h"

namespace stator::actors {

struct VerdictBoard {
  // Nodes that are sound send nothing, so the default is a sound node's report.
  cluster::HealthReport report_of(model::NodeId peer) const {
    const auto all = peers.get();
    const auto found = all->find(peer);
    return found == all->end() ? cluster::HealthReport{} : found->second;
  }

  std::atomic<cluster::Verdict> own{cluster::Verdict{}};
  os::Published<std::map<model::NodeId, cluster::HealthReport>> peers;
  std::atomic<bool> reluctant{false};      // a peer is fitter to lead, so replicas here campaign last
  std::atomic<bool> sheds_clients{false};  // they should use other nodes
  std::atomic<bool> reconnect{false};      // MemberKeeper should close the connections to all peers once; it clears this
};

}  // namespace stator::actors
