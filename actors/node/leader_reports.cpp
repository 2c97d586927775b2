// Reports of leaderships, sent and received.
#include "actors/node/leader_reports.h"

#include <algorithm>
#include <utility>

namespace stator::actors {

void LeaderReports::announce(const cluster::Report::Leadership& leadership) {
  cluster::Report report;
  report.partitions.push_back(leadership);
  receive(view_.self(), report);
  const os::MutexLock lock(send_mutex_);
  schedule_.tell_all_next();
  const std::string body = cluster::encode_report(report);
  for (const model::NodeId peer : view_.connections.reached()) send(peer, body);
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
  report.disk = view_.facts.own_disk();
  report.partitions = view_.leaders.led_here(view_.self());
  report.clock_astray = !view_.verdict().sound();
  report.reaches = view_.connections.reached();
  report.idle_members = view_.idle_members.report(std::chrono::steady_clock::now());
  report.consumed = meter_.uses();
  report.vector_memory_bytes = view_.vector_memory_bytes;
  if (const auto load = view_.loads.find(view_.self())) report.load = cluster::encode_load_report(*load);
  return report;
}

void LeaderReports::send(model::NodeId peer, const std::string& body) {
  if (!view_.link.load()->send(peer, net::LinkClass::kControl, static_cast<uint16_t>(cluster::FrameKind::kReport), body))
    schedule_.tell_all_next();
}

void LeaderReports::receive(model::NodeId from, const cluster::Report& report) {
  const bool own = from == view_.self();
  // A report that was in flight when the connection broke means nothing any more. Both events come on the link's thread.
  const auto connections = view_.connections.snapshot();
  const PeerConnections::Peer* peer = connections->up.get(from);
  if (!own && peer == nullptr) return;
  if (!own && report.complete) view_.facts.record_report(from, peer->identity.boot_epoch, report);
  const auto news =
      !own && report.complete ? view_.connections.record_report(from, report, view_.self()) : PeerConnections::News{};
  if (auto load = report.load.empty() ? std::nullopt : cluster::decode_load_report(report.load))
    view_.loads.set(from, std::move(*load));
  if (news.changed) metadata_.state_changed();
  std::vector<model::PartitionId> changed = view_.leaders.report(from, report);
  if (news.reaches_self) send_all(from);  // the peer ignored what came before its own connections were up
  // The metadata actor needs consumption, which only complete reports have, and partitions that have split.
  const auto has_split = [](const cluster::Report::Leadership& leadership) { return leadership.range_epoch > 1; };
  if (view_.metadata.serving && (report.complete || std::ranges::any_of(report.partitions, has_split)))
    metadata_.report(from, report);
  if (changed.empty()) return;
  router_.leaders_changed(std::move(changed));
  health_.check_serving();
}

std::vector<Job> LeaderReports::jobs() {
  if (view_.alone()) return {};
  return {cluster_job(view_, 200, {.kind = "leader_report", .step = [this](const JobStep&) { send_round(); }})};
}

}  // namespace stator::actors
