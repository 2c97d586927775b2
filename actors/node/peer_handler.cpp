// Connections that come and go, and the kinds of messages and requests.
#include "actors/node/peer_handler.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "actors/node/request_forwarder.h"
#include "actors/runtime/clock.h"
#include "actors/runtime/ticker.h"
#include "cluster/wire/administer_messages.h"
#include "monitoring/audit_log.h"
#include "monitoring/log_limiter.h"

namespace stator::actors {
namespace {

std::string_view audited_action(cluster::AdministerVerb verb) {
  switch (verb) {
    case cluster::AdministerVerb::kSplit:
      return "admin:Split";
    case cluster::AdministerVerb::kFinalizeVersion:
      return "admin:FinalizeVersion";
    case cluster::AdministerVerb::kDecommission:
      return "admin:Decommission";
    case cluster::AdministerVerb::kCancelDecommission:
      return "admin:CancelDecommission";
    case cluster::AdministerVerb::kDrain:
      return "admin:Drain";
    case cluster::AdministerVerb::kUndrain:
      return "admin:Undrain";
    case cluster::AdministerVerb::kPauseMoves:
      return "admin:PauseMoves";
    case cluster::AdministerVerb::kResumeMoves:
      return "admin:ResumeMoves";
    case cluster::AdministerVerb::kReplace:
      return "admin:Replace";
    case cluster::AdministerVerb::kCondemn:
      break;
  }
  return "admin:Condemn";
}

// Writes an operator's command to the audit log with its outcome. The operator's tool repeats the command to follow its progress,
// and the log leaves out such repetitions.
net::Reply with_audit(monitoring::AuditLog& audit, std::string_view body, net::Reply reply) {
  using Verb = cluster::AdministerVerb;
  using State = cluster::AdministerState;
  const auto request = cluster::decode_administer_request(body);
  if (!request.ok() || (request->verb == Verb::kSplit && request->partitions == 0)) return reply;
  return [&audit, asked = *request, reply = std::move(reply)](model::Result<std::string, std::string> result) mutable {
    const auto answer = cluster::decode_administer_reply(result.ok() ? std::string_view(*result) : std::string_view());
    const State state = answer.ok() ? answer->state : State::kAgain;
    const std::string node = asked.node ? "node/" + std::to_string(asked.node.value) : std::string();
    const std::string_view action = audited_action(asked.verb);
    const std::string_view outcome = state == State::kDone ? "done" : state == State::kUnderWay ? "accepted" : "failed";
    if (state != State::kAgain) {
      audit.polled_command({.source = "cluster-addr",
                            .action = action,
                            .resource = node.empty() ? asked.table : node,
                            .outcome = outcome,
                            .options = asked.partitions == 0 ? "" : "partitions=" + std::to_string(asked.partitions)});
    }
    reply(std::move(result));
  };
}

// The format alone does not identify 0.2.0: some builds before it read format 13 too. A tool listens nowhere.
bool is_outdated_node(const net::LinkIdentity& peer) {
  if (!peer.id && peer.link_address.empty()) return false;
  return (peer.features & cluster::kReadsInquiries) == 0 || peer.formats_max < cluster::kWrittenFormatVersionMin;
}

// Why a node of this cluster is not welcome, by group 0's state.
std::optional<std::string> refusal_of_peer(const net::LinkIdentity& peer, const cluster::ClusterState& state,
                                           const PeerTable& peers) {
  const cluster::NodeRecord* record = state.find(peer.id);
  // A newcomer may be the very node that has the rest of group 0's log.
  if (!record && !(is_newcomer(&state, peer.id) && peers.has_room_for(peer.id, state)))
    return "the cluster knows no node " + std::to_string(peer.id.value);
  if (record && std::ranges::count(record->retired, peer.incarnation) != 0)
    return "its data folder was replaced by a newer one; use that, and keep this one until the cluster is healthy";
  if (state.active_version < peer.formats_min || state.active_version > peer.formats_max) {
    return "it reads formats " + std::to_string(peer.formats_min) + " to " + std::to_string(peer.formats_max) +
           ", and the cluster writes " + std::to_string(state.active_version);
  }
  return std::nullopt;
}

std::chrono::milliseconds duration_of_ticks(const ClusterView& view, uint32_t ticks) {
  return ticks * (view.alone() ? kTick : view.config.cluster->tick);
}

}  // namespace

PeerHandler::PeerHandler(Parts parts)
    : parts_(parts),
      view_(parts.view),
      silence_(duration_of_ticks(view_, raft::Config().election_ticks_max)),
      batch_(*parts.storage.readers) {}

// A peer's handshake says where it listens now. If it moved while it was down, there is no other way to find out.
std::optional<std::string> PeerHandler::refuse(const net::LinkIdentity& peer) {
  // Both sides log the text, so it names the node.
  if (is_outdated_node(peer)) {
    return (peer.id ? "node " + std::to_string(peer.id.value) : "the joining node") +
           " is older than Stator 0.2.0: stop all nodes, copy their data folders, and start them with the new version";
  }
  if (!peer.id || peer.cluster_id == cluster::ClusterId{}) return std::nullopt;  // a tool, or a node that wants to join
  if (peer.id == view_.self()) return "that node id is this node's own";
  // A copy of a running node's data folder would vote a second time.
  const auto known = view_.peers.of(peer.id);
  if (const auto& running = known->connection;
      running && known->runs_with(peer.incarnation) && running->identity.link_address != peer.link_address)
    return "that node is running at " + running->identity.link_address + " with the same data folder, or a copy of it";
  const ClusterView::StatePtr state = view_.state();
  const bool has_state = state && state->bootstrapped();
  if (auto why = has_state ? refusal_of_peer(peer, *state, view_.peers) : std::nullopt) return why;
  view_.clock.record(peer.id, peer.wall_clock_micros);
  const auto is_peer = [&peer](const auto& member) { return member.id == peer.id && member.incarnation == peer.incarnation; };
  if (has_state || std::ranges::any_of(view_.members.all(nullptr), is_peer)) {
    view_.peers.record_address(peer);
    parts_.metadata.state_changed();
  }
  return std::nullopt;
}

void PeerHandler::peer_up(const net::LinkIdentity& peer) {
  if (view_.link() == nullptr) return;
  // A process that waits to be admitted is not the node whose address it has. It connects again when it joins.
  if (peer.cluster_id == cluster::ClusterId{}) return;
  view_.peers.record_connection(peer, steady_millis());
  parts_.metadata.state_changed();
  spdlog::info("peer up node={} link={}", peer.id.value, peer.link_address);
  parts_.reports.send_all(peer.id);
}

void PeerHandler::peer_clock(model::NodeId peer, uint64_t wall_clock_micros) {
  view_.clock.record(peer, wall_clock_micros);
  silence_.record_heartbeat(peer, std::chrono::steady_clock::now());
}

void PeerHandler::tick(std::chrono::steady_clock::time_point now) {
  for (const model::NodeId peer : silence_.take_silent(now)) abandon_leaders_on(peer);
}

// A resting follower has no timer, so the link's heartbeats stand in for its leader's (docs/internals/protocols.md, protocol 15).
// Followers that are awake are told too, since the first pre-vote of another one has woken them with a whole timeout ahead.
void PeerHandler::abandon_leaders_on(model::NodeId silent) const {
  const ClusterView::StatePtr state = view_.state();
  if (!state || !view_.connected(silent)) return;
  spdlog::info("peer silent node={}: its partitions may elect other leaders", silent.value);
  const int64_t recent_ms = steady_millis() - duration_of_ticks(view_, raft::Config().election_ticks_min).count();
  for (const HeldReplicas::Held& here : view_.replicas.all()) {
    // A learner cannot campaign, so a resting leader that is alive would never learn that it is missed.
    if (!here.port || !here.port->is_voter() || here.port->leader_contact_ms() > recent_ms) continue;
    const cluster::Partition* partition = state->partitions.get(here.partition);
    if (partition == nullptr) continue;
    for (const cluster::ReplicaPlace& place : partition->replicas) {
      if (place.node == silent && place.id.value == here.port->leader()) here.mailbox->push(PeerLost{place.id});
    }
  }
}

void PeerHandler::cluster_replaced(const std::string& address) {
  if (view_.config.cluster->replaced) view_.config.cluster->replaced(address);
}

// The table and the routes learn of the loss before the replicas do, and none of them waits for the metadata actor.
void PeerHandler::peer_lost(model::NodeId peer) {
  view_.peers.record_loss(peer);
  view_.leaders.lost(peer);
  spdlog::warn("peer lost node={}", peer.value);
  const ClusterView::StatePtr state = view_.state();
  if (!state) return;
  if (const cluster::NodeRecord* node = state->find(peer)) view_.metadata.mailbox()->push(PeerLost{node->metadata_replica});
  for (const HeldReplicas::Held& here : view_.replicas.all()) {
    const cluster::Partition* partition = state->partitions.get(here.partition);
    if (partition == nullptr) continue;
    for (const cluster::ReplicaPlace& place : partition->replicas) {
      if (place.node == peer) here.mailbox->push(PeerLost{place.id});
    }
  }
}

void PeerHandler::message(const net::LinkIdentity& from, uint16_t kind, net::LinkBody body) {
  if (kind == static_cast<uint16_t>(cluster::FrameKind::kRaft)) return parts_.transport.receive(from.id, *body, batch_);
  if (kind == static_cast<uint16_t>(cluster::FrameKind::kReport)) {
    auto report = cluster::decode_report(*body);
    if (report.ok() && !report->limits.empty()) return parts_.throughput.receive(from.id, std::move(report->limits));
    if (report.ok()) return parts_.reports.receive(from.id, *report);
  } else if (kind == static_cast<uint16_t>(cluster::FrameKind::kHealth)) {
    if (const auto report = cluster::decode_health_report(*body); report.ok()) return view_.peers.record_health(from.id, *report);
  } else if (kind == static_cast<uint16_t>(cluster::FrameKind::kLateRequests)) {
    if (const auto requests = cluster::decode_late_requests(*body); requests.ok()) return parts_.delays.add(*requests);
  } else if (kind == static_cast<uint16_t>(cluster::FrameKind::kJobLeases)) {
    if (const auto jobs = cluster::decode_job_leases(*body); jobs.ok()) return view_.peers.record_leases(from.id, *jobs);
  } else {
    return spdlog::debug("a message of an unknown kind is dropped kind={} node={}", kind, from.id.value);
  }
  static monitoring::LogLimiter limiter;
  limiter.log_error("a message is dropped, because it cannot be read; check its sender's build and memory kind={} node={}", kind,
                    from.id.value);
}

void PeerHandler::request(const net::LinkIdentity& from, uint16_t kind, net::LinkBody body,
                          std::chrono::steady_clock::time_point deadline, net::Reply reply) {
  if (view_.link() == nullptr) return;  // the sender tries again
  const bool member = from.id && from.cluster_id != cluster::ClusterId{};
  const NodeStorage& storage = parts_.storage;
  switch (kind) {
    case cluster::kIdentify:
      return answer_identify(std::move(reply));
    case cluster::kBootstrap:
      return parts_.bootstrap.answer_bootstrap(*body, std::move(reply));
    case cluster::kJoin:
      return parts_.metadata.join(std::move(body), deadline, std::move(reply));
    case cluster::kAdminister:
      if (!member && parts_.audit != nullptr) reply = with_audit(*parts_.audit, *body, std::move(reply));
      if (const auto asked = cluster::decode_administer_request(*body); asked.ok() && asked->concerns_drain())
        return parts_.health.drain().administer(*asked, deadline, std::move(reply));
      return parts_.metadata.administer(std::move(body), deadline, std::move(reply));
    case static_cast<uint16_t>(cluster::FrameKind::kForward):
    case static_cast<uint16_t>(cluster::FrameKind::kForwardWrite):
      if (!member) break;
      return serve_forwarded({parts_.router, view_.barrier, *storage.readers, forwarded_reads_},
                             {static_cast<cluster::FrameKind>(kind), std::move(body), deadline}, std::move(reply), &batch_);
    case static_cast<uint16_t>(cluster::FrameKind::kSplitPoint):
      if (!member) break;
      return SplitCoordinator(view_, storage.store->items(), *storage.readers).answer_split_point(body, std::move(reply));
    case static_cast<uint16_t>(cluster::FrameKind::kGraphs):
      if (!member) break;
      return reply(parts_.graphs.receive(from.id, *body));
    case static_cast<uint16_t>(cluster::FrameKind::kBarrier):
      if (!member || !view_.metadata.started) break;
      return answer_barrier(std::move(reply));
    default:
      break;
  }
  reply(model::Failure(std::string("an unknown request, or one that this node may not send")));
}

void PeerHandler::answer_identify(net::Reply reply) const {
  cluster::IdentifyReply identified;
  identified.self = view_.self_member();
  identified.cluster_id = view_.identity().cluster_id;
  if (identified.initialised()) identified.members = view_.members.all(view_.state().get());
  if (view_.config.cluster->profile) identified.profile = view_.config.cluster->profile();
  identified.awaits_leader = !parts_.bootstrap.registered() || !view_.metadata.confirmed || !view_.metadata_leader();
  reply(cluster::encode(identified));
}

void PeerHandler::answer_barrier(net::Reply reply) const {
  view_.metadata.mailbox()->push(
      ReadCall{[&metadata = view_.metadata, reply = std::move(reply)](const api::Error* error) mutable {
        if (error != nullptr) return reply(model::Failure(error->message));
        reply(cluster::encode_barrier(metadata.applied()));
      }});
}

}  // namespace stator::actors
