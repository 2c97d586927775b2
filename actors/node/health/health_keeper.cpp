// One step: collect, judge, tell the peers, act.
#include "actors/node/health/health_keeper.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/metadata/leadership.h"
#include "actors/node/disk_pressure.h"
#include "actors/replica/replica_room.h"
#include "net/gateway/access_guard.h"

namespace stator::actors {
namespace {

constexpr std::chrono::milliseconds kHealthInterval{1'000 / cluster::kHealthSamplesPerSecond};
// A peer's figures are compared for so many samples. Its verdict is believed for longer (PeerState).
constexpr int kFiguresValidSamples = 3;

// The watchdog's samples after which a stuck node no longer counts on its health check.
constexpr int kCheckOverdueSamples = 8;

void log_verdict(cluster::Verdict verdict, std::optional<model::Stage> stage) {
  if (verdict.sound()) return spdlog::info("this node is healthy again");
  std::string causes;
  for (const cluster::ImpairmentRule& rule : cluster::kImpairmentRules) {
    if (verdict.has(rule.cause)) causes.append(causes.empty() ? "" : ",").append(rule.name);
  }
  const bool faulty = verdict.without(cluster::Impairment::kDrained).gives_up_leaderships();
  spdlog::log(faulty ? spdlog::level::warn : spdlog::level::info, "this node is impaired causes={}{}{}", causes,
              stage ? " stage=" : "", stage ? model::kStageNames[*stage] : "");
}

// The last Append may have been turned away long ago, and a snapshot may have brought its entries since. A replica that needs a
// snapshot gets no Appends at all.
bool has_paused(const HeldReplicas::Held& held) {
  if (!held.port || !held.port->is_voter() || held.port->leads()) return false;
  return held.port->own_lag() > (held.port->room()->is_paused() ? 0 : cluster::kCurrentLagMax);
}

}  // namespace

HealthKeeper::HealthKeeper(ClusterView& view, const NodeStorage& storage, NodeHealth& health, const AgreementCheck& agreement,
                           LeaderReports& reports, GraphHandover& graphs, const net::AccessGuard* guard)
    : view_(view),
      storage_(storage),
      health_(health),
      agreement_(agreement),
      reports_(reports),
      graphs_(graphs),
      guard_(guard),
      drain_(view, storage),
      meter_(storage) {
  if (!drain_.drained()) return;
  spdlog::info("this node stays drained until `stator cluster undrain`");
  view_.publish_verdict(cluster::Verdict{cluster::Impairment::kDrained});
  health_.set_sheds_clients(true);
}

std::vector<Job> HealthKeeper::jobs() {
  const auto step = [this](const JobStep&) {
    if (view_.metadata.started && !view_.is_stopping()) check();
    reports_since_check_ = 0;
  };
  return {Job{.kind = "health_check", .interval = kHealthInterval, .step = step}};
}

// If the metadata actor or its ticker is stuck, nobody hands the leaderships over, and the link's heartbeats keep resting groups
// from electing. Then the node leaves its peers, as if it had died.
void HealthKeeper::report_stalls(const os::Stalls& stalls) {
  stalls_.set(stalls);
  const bool overdue = ++reports_since_check_ > kCheckOverdueSamples;
  net::Mesh* link = view_.link();
  if (link == nullptr) return;
  const bool isolates = overdue && !stalls.stuck.empty();
  if (isolates && !isolated_) link->set_peers({});
  if (std::exchange(isolated_, isolates) && !isolates) view_.request_reconnect();
}

void HealthKeeper::stop() {
  drain_.stop();
  meter_.stop();
}

void HealthKeeper::check() {
  const cluster::Judgement judgement = judge_.judge(take_sample(*stalls_.get()));
  const cluster::HealthReport& own = judgement.report;
  // Draining is a preference. If every other node has failed since, clients are better served here than nowhere.
  const bool last_resort = own.verdict.has(cluster::Impairment::kDrained) && view_.metadata.confirmed && view_.has_majority() &&
                           !other_node_takes_clients(view_);
  health_.set_sheds_clients(!(last_resort ? own.verdict.without(cluster::Impairment::kDrained) : own.verdict).takes_clients());
  sick_stage_ = judgement.stage;
  const bool changed = view_.publish_verdict(own.verdict);
  if (view_.alone()) return;
  send_reports(own);
  follow_full_disks();
  if (changed) {
    const bool names_stage = own.verdict.has_any({cluster::Impairment::kNodeHung, cluster::Impairment::kDiskSlow});
    log_verdict(own.verdict, names_stage ? judgement.stage : std::nullopt);
    reports_.send_all(std::nullopt);
  }
  if (view_.publish_link_slow(own.link_slow)) {
    spdlog::info(own.link_slow ? "the links of this node are slow or lose packets, so it leaves its leaderships to others"
                               : "the links of this node are no longer slow");
  }
  meter_.refresh(judgement.to_probe);
  follow_verdict(view_, graphs_, own.fails_requests());
  release_waiting_requests(own.verdict.has(cluster::Impairment::kNodeHung));
}

// One more update after the last full disk lifts the restrictions. If a report arrives during that update, it may have set new
// ones, so it is repeated.
void HealthKeeper::follow_full_disks() {
  const auto peers = view_.peers.snapshot();
  const bool any_full = is_any_disk_full(view_);
  if (!any_full && !may_restrict_room_) return;
  update_majority_room(view_, *storage_.disk);
  may_restrict_room_ = any_full || view_.peers.snapshot() != peers;
}

cluster::HealthSample HealthKeeper::take_sample(const os::Stalls& stalls) {
  using cluster::Impairment;
  cluster::HealthSample sample;
  sample.facts.set(Impairment::kDrained, drain_.drained());
  sample.facts.set(Impairment::kDiskFull, storage_.disk->was_low());
  sample.facts.set(Impairment::kStorageDamaged, storage_.observer.damaged());
  sample.facts.set(Impairment::kClockSkewed, view_.clock.is_skewed());
  sample.facts.set(Impairment::kSettingsDiffer, agreement_.differs_from_majority());
  if (const auto users = guard_ != nullptr && guard_->required() ? guard_->directory() : nullptr) {
    sample.unopened_secrets = users->unopened_secrets();
    sample.facts.set(Impairment::kKeysUnusable, users->opens_no_secret());
  }
  sample.disk_exhausted = storage_.disk->was_exhausted();
  sample_stages(stalls, sample);
  if (view_.alone()) return sample;
  sample.leaderships = view_.led.size();
  if (sample.facts.has(Impairment::kDiskFull))
    sample.facts.set(Impairment::kReplicasPaused, std::ranges::any_of(view_.replicas.all(), has_paused));
  view_.peers.age_health_reports();
  for (const auto peers = view_.peers.snapshot(); const auto& [id, peer] : *peers) {
    if (peer.health_age <= kFiguresValidSamples) sample.peers.push_back(peer.health);
  }
  // Until its state is confirmed a node is still starting, which is no fault, and it knows no users.
  const MetadataGroup& metadata = view_.metadata;
  if (!metadata.confirmed) return sample;
  sample.metadata_index = metadata.applied();
  sample.awaits_metadata = metadata.leader() == 0 || metadata.committed() > sample.metadata_index;
  // Counting the voters takes longer, and a leader implies a majority.
  sample.has_majority = view_.metadata_leader() || view_.has_majority();
  return sample;
}

void HealthKeeper::sample_stages(const os::Stalls& stalls, cluster::HealthSample& sample) const {
  using enum model::Stage;
  sample.stages = meter_.sample();
  for (const model::Stage stage : model::kStages)
    sample.stages[stage].waiting_ms = std::max(sample.stages[stage].waiting_ms, stalls.waiting_ms[stage]);
  sample.stages[kReading].in_flight = stalls.pending[kReading];
  sample.stages[kReading].needs_probe = storage_.observer.take_failed_reads() || stalls.pending[kReading] != 0;
  sample.stages[kApplying].needs_probe = stalls.pending[kApplying] != 0;
  // A full disk is a cause of its own, with which the node keeps its clients.
  if (sample.facts.has(cluster::Impairment::kDiskFull)) sample.stages[kApplying] = {.step_ms = 0};

  const net::Mesh* link = view_.link();
  const uint32_t round_trip_ms = link != nullptr ? link->stats().round_trip_ms.load() : net::LinkStats::kUnknownMillis;
  if (round_trip_ms == net::LinkStats::kUnknownMillis) return;
  sample.stages[kLink].step_ms = round_trip_ms;
  sample.link_unloaded_ms = link->stats().arrival_ms;
}

// A cluster in which all is well sends nothing. The end of a fault is repeated, in case a connection breaks at that moment.
void HealthKeeper::send_reports(const cluster::HealthReport& own) {
  const bool has_news = !own.verdict.sound() || own.link_slow || own.wants_reports;
  broadcasts_left_ = has_news ? kFiguresValidSamples : std::max(broadcasts_left_ - 1, 0);
  for (const auto peers = view_.peers.snapshot(); const auto& [id, peer] : *peers) {
    // If the queue is full, the next report takes the place of this one.
    if (peer.connection && (broadcasts_left_ != 0 || peer.health.wants_reports))
      view_.send(id, cluster::FrameKind::kHealth, cluster::encode_health_report(own));
  }
}

// Writes that this node took as a leader wait for its disk even after others lead. A dead node would release them by losing its
// connections, whereupon their senders retry them under the same id. So a hung node does that once, after it has handed over.
// Then only its own clients are left, who get an error that they retry. That is repeated for replicas that stop leading later.
void HealthKeeper::release_waiting_requests(bool hung) {
  constexpr int64_t kReconnectAt = 2, kAbandonEvery = 4;
  hung_samples_ = hung ? hung_samples_ + 1 : 0;
  if (hung_samples_ == kReconnectAt) view_.request_reconnect();
  if (!hung || hung_samples_ % kAbandonEvery != 0) return;
  view_.metadata.mailbox()->push(NodeHung{});
  for (const HeldReplicas::Held& held : view_.replicas.all()) held.mailbox->push(NodeHung{});
}

}  // namespace stator::actors
