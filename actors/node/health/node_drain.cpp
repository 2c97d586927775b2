// The operator's tool repeats its command until the response says that it is done.
#include "actors/node/health/node_drain.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "actors/metadata/membership.h"
#include "cluster/metadata/fault_tolerance.h"
#include "monitoring/problems.h"
#include "storage/files/health_files.h"

namespace stator::actors {
namespace {

using DrainState = cluster::AdministerState;

std::string drain_response(DrainState state, model::NodeId node, const std::string& predicate) {
  return cluster::encode(cluster::AdministerReply{state, monitoring::node_subject(node.value) + predicate, 0});
}

std::string drain_progress(const ClusterView& view, bool drained) {
  const model::NodeId self = view.self();
  if (view.verdict().has(cluster::Impairment::kDrained) != drained)
    return drain_response(DrainState::kUnderWay, self, drained ? " is being drained" : " is returning to service");
  if (!drained) return drain_response(DrainState::kDone, self, " is no longer drained");
  const ClusterView::StatePtr state = view.state();
  const cluster::Sight sight = observe_folders(view, *state);
  const std::string risk = cluster::why_not_stopped(*state, sight, self);
  const auto leads = [](const HeldReplicas::Held& held) { return held.port && held.port->leads(); };
  const auto file = view.members.file();
  // The voters of a partition are not known until its next leader has reported. With all nodes up that is a matter of moments.
  const bool electing = !risk.empty() && sight.groups.size() < state->partitions.size() &&
                        std::ranges::all_of(sight.nodes, [](const auto& node) { return node.second.live; });
  if (electing || std::ranges::any_of(view.replicas.all(), leads) ||
      (file && file->metadata_replica.value == view.metadata.leader()))
    return drain_response(DrainState::kUnderWay, self, " is waiting for healthy nodes to take over its leaderships");
  const std::string warning = risk.empty() ? "" : "; warning: " + risk;
  return drain_response(DrainState::kDone, self, " is drained: it leads nothing, and takes no new clients" + warning);
}

}  // namespace

bool other_node_takes_clients(const ClusterView& view) {
  return std::ranges::any_of(*view.peers.snapshot(),
                             [](const auto& peer) { return peer.second.connection && peer.second.verdict().takes_clients(); });
}

NodeDrain::NodeDrain(const ClusterView& view, const NodeStorage& storage)
    : view_(view),
      storage_(storage),
      drained_(!view.alone() && storage::has_drain_mark(*storage.files, storage.store->folder().path())) {}

void NodeDrain::administer(const cluster::AdministerRequest& request, std::chrono::steady_clock::time_point deadline,
                           net::Reply reply) {
  const model::NodeId node = request.node;
  const ClusterView::StatePtr state = view_.state();
  if (!state || !state->bootstrapped())
    return reply(drain_response(DrainState::kAgain, view_.self(), " is not in a cluster yet"));
  if (node == view_.self()) return change(request, std::move(reply));
  if (!state->find(node)) return reply(drain_response(DrainState::kRefused, node, " is not in the cluster"));
  const auto peer = view_.peers.of(node);
  if (!peer->connection)
    return reply(drain_response(DrainState::kAgain, node, " is unreachable: it has to run for this command"));
  view_.relay(node, cluster::kAdminister, std::make_shared<const std::string>(cluster::encode(request)), deadline,
              std::move(reply));
}

void NodeDrain::change(const cluster::AdministerRequest& request, net::Reply reply) {
  const model::NodeId self = view_.self();
  const bool drain = request.verb == cluster::AdministerVerb::kDrain;
  if (drain == drained_) return reply(drain_progress(view_, drain));
  if (request.follows)
    return reply(drain_response(DrainState::kRefused, self, drain ? " was undrained meanwhile" : " was drained again meanwhile"));
  if (drain && !other_node_takes_clients(view_)) {
    return reply(
        drain_response(DrainState::kRefused, self, " is the last node that takes clients: start or undrain another one first"));
  }
  const auto held = std::make_shared<net::Reply>(std::move(reply));
  const bool accepted = pool_.try_run([this, self, drain, held] {
    const auto marked = storage::set_drain_mark(*storage_.files, storage_.store->folder().path(), drain);
    if (!marked.ok()) return (*held)(drain_response(DrainState::kRefused, self, ": " + marked.error().text()));
    drained_ = drain;
    (*held)(drain_progress(view_, drain));
  });
  if (!accepted) (*held)(drain_response(DrainState::kAgain, self, " is waiting for its disk to record the change"));
}

}  // namespace stator::actors
