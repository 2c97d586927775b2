// Reports of leaderships, sent and received.
#include "actors/node/leader_reports.h"

#include <algorithm>
#include <utility>

#include "actors/runtime/clock.h"
#include "consumers/group_plan.h"

namespace stator::actors {

void LeaderReports::announce(const cluster::Report::Leadership& leadership) {
  cluster::Report report;
  report.partitions.push_back(leadership);
  receive(view_.self(), report);
  const os::MutexLock lock(send_mutex_);
  schedule_.tell_all_next();
  const std::string body = cluster::encode_report(report);
  for (const model::NodeId peer : view_.peers.snapshot()->connected()) send(peer, body);
}

void LeaderReports::send_all(std::optional<model::NodeId> to) {
  const os::MutexLock lock(send_mutex_);
  schedule_.tell_all_next();
  const cluster::Report report = complete_report();
  const std::string body = cluster::encode_report(report);
  for (const model::NodeId peer : report.reaches) {
    if (!to || *to == peer) send(peer, body);
  }
}

void LeaderReports::announce_shutdown() {
  running_ = false;
  send_all(std::nullopt);
}

void LeaderReports::send_round() {
  const os::MutexLock lock(send_mutex_);
  cluster::Report report = complete_report();
  const std::string body = cluster::encode_report(report);
  for (const model::NodeId peer : schedule_.recipients(std::move(report), view_.metadata_leader())) send(peer, body);
}

cluster::Report LeaderReports::complete_report() {
  cluster::Report report;
  report.complete = true;
  report.running = running_;
  report.disk = view_.disk_of(view_.self());
  report.partitions = view_.leaders.led_here(view_.self());
  report.impaired = !view_.verdict().sound();
  report.reaches = view_.peers.snapshot()->connected();
  report.idle_members = idle_members_.report(std::chrono::steady_clock::now());
  report.consumed = meter_.uses();
  report.vector_memory_bytes = view_.config.vector_memory_bytes;
  if (const auto load = view_.load_of(view_.self())) report.load = cluster::encode_load_report(*load);
  return report;
}

void LeaderReports::send(model::NodeId peer, const std::string& body) {
  if (!view_.send(peer, cluster::FrameKind::kReport, body)) schedule_.tell_all_next();
}

void LeaderReports::receive(model::NodeId from, const cluster::Report& report) {
  bool newly_reached = false;
  if (from != view_.self()) {
    // A report that was in flight when the connection broke must not bring back the peer's leaderships. Both events come on the
    // link's thread, so the connection cannot be lost during this call.
    const auto before = view_.peers.of(from);
    if (!before->connection) return;
    if (report.complete) view_.peers.record_report(from, report, steady_millis());
    newly_reached = !before->reaches(view_.self()) && view_.peers.of(from)->reaches(view_.self());
  }
  const std::vector<model::PartitionId> changed = view_.leaders.report(from, report);
  if (newly_reached) send_all(from);  // the peer ignored what came before its own connections were up
  // The metadata actor needs consumption, which only complete reports have, and partitions that have split.
  const auto has_split = [](const cluster::Report::Leadership& leadership) { return leadership.range_epoch > 1; };
  if (view_.metadata.is_serving() && (report.complete || std::ranges::any_of(report.partitions, has_split)))
    metadata_.report(from, report);
  if (changed.empty()) return;
  router_.leaders_changed(changed);
  health_.check_serving();
}

std::vector<Job> LeaderReports::jobs() {
  if (view_.alone()) return {};
  return {cluster_job(view_, 200, {.kind = "leader_report", .step = [this](const JobStep&) { send_round(); }})};
}

consumers::IdleMembers::Peers idle_member_peers(const ClusterView& view) {
  const auto any_reports = [&view](uint64_t member) {
    return std::ranges::any_of(*view.peers.snapshot(), [member](const auto& peer) {
      return peer.second.connection && std::ranges::binary_search(peer.second.connection->idle_members, member);
    });
  };
  const auto all_listen = [&view] {
    if (view.alone()) return true;
    const ClusterView::StatePtr state = view.state();
    if (!state) return false;
    // Over a connection that comes and goes, a peer could miss the reports for as long as it waits for a member.
    const int64_t since = steady_millis() - std::chrono::milliseconds(consumers::GroupPlan::kSilenceMax).count();
    const auto peers = view.peers.snapshot();
    return std::ranges::all_of(state->nodes, [&](const auto& node) {
      const PeerState& peer = peers->of(node.first);
      return node.first == view.self() ||
             (peer.connection && peer.connection->since_millis <= since && peer.reaches(view.self()));
    });
  };
  return {any_reports, all_listen};
}

}  // namespace stator::actors
