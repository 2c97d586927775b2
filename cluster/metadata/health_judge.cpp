// The comparisons with peers, and the hysteresis.
#include "cluster/metadata/health_judge.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace stator::cluster {
namespace {

constexpr int kRelapseSamples = 600 * kHealthSamplesPerSecond;  // a fault within this time of the last is a relapse

// A disk serves at least so many reads at once. With more in flight, a slow one cannot be told from a long queue.
constexpr uint32_t kQueuedReadsMax = 8;

// The slowest comes first.
std::vector<uint32_t> figures_of_peers(model::Stage stage, const std::vector<HealthReport>& peers) {
  std::vector<uint32_t> figures;
  for (const HealthReport& peer : peers) {
    std::optional<uint32_t> figure = peer.stage_ms[stage];
    if (stage != model::Stage::kLink) {
      // A sync is all that an earlier release times. A stall that nodes share shows in whichever stage each of them was using.
      if (!figure) figure = peer.stage_ms[model::Stage::kLog];
      if (peer.longest_local_ms() >= kPeerHangsMs) figure = peer.longest_local_ms();
    }
    if (figure) figures.push_back(*figure);
  }
  std::ranges::sort(figures, std::greater<>());
  return figures;
}

// Compares with the peer at `rank` of `peers_ms`.
std::optional<bool> is_much_slower(std::optional<uint32_t> own_ms, uint32_t threshold_ms, const std::vector<uint32_t>& peers_ms,
                                   size_t rank) {
  if (!own_ms) return std::nullopt;
  if (*own_ms < threshold_ms) return false;
  if (peers_ms.empty()) return std::nullopt;
  return *own_ms / kMuchSlowerFactor >= std::max(peers_ms[rank], uint32_t{1});
}

// What the step might take without this node's own load. That load would move to the peers along with the leaderships.
uint32_t unloaded_step_ms(model::Stage stage, const HealthSample& sample) {
  const uint32_t step_ms = sample.stages[stage].step_ms.value_or(0);
  if (stage == model::Stage::kReading) return step_ms / std::clamp(sample.reads_in_flight, uint32_t{1}, kQueuedReadsMax);
  return stage == model::Stage::kLink ? std::min(step_ms, sample.link_arrival_ms) : step_ms;
}

std::optional<uint32_t> figure_of(const StageSample& sample) {
  if (!sample.step_ms && sample.waiting_ms == 0) return std::nullopt;
  return std::max(sample.step_ms.value_or(0), sample.waiting_ms);
}

// Compares with most peers, or one node that sealed a secret with a key of its own would get the clients of all others. Only
// peers with the same metadata have the same secrets.
std::optional<bool> opens_fewer_secrets(const HealthSample& sample) {
  if (sample.unopened_secrets == 0) return false;
  size_t better = 0, others = 0;
  for (const HealthReport& peer : sample.peers) {
    if (peer.metadata_index != sample.metadata_index) continue;
    ++(peer.unopened_secrets < sample.unopened_secrets ? better : others);
  }
  if (2 * better > sample.peers.size()) return true;
  return others != 0 && 2 * others >= sample.peers.size() ? std::optional(false) : std::nullopt;
}

}  // namespace

void HealthJudge::Finding::observe(std::optional<bool> faulty) {
  if (!faulty) return;
  contrary_ = *faulty == holds_ ? std::max(contrary_ - 2, 0) : contrary_ + 1;
  if (contrary_ < (holds_ ? to_clear_ : to_raise_)) return;
  holds_ = !holds_;
  contrary_ = 0;
}

bool HealthJudge::StablePeriod::observe(bool faulty) {
  if (faulty) {
    if (samples_ >= period_) period_ = std::clamp(2 * period_, kStableSamples, kStableSamplesMax);
    samples_ = 0;
    return false;
  }
  if (period_ != 0 && ++samples_ >= kRelapseSamples) period_ = 0;
  return samples_ < period_;
}

HealthJudge::HealthJudge() {
  for (const model::Stage stage : model::kStages) {
    hung_[stage] = Finding(3, 4);
    slow_[stage] = Finding(kStageLimits[stage].samples_to_be_slow, 8);
  }
}

void HealthJudge::judge_stage(model::Stage stage, const HealthSample& sample) {
  const StageSample& own = sample.stages[stage];
  const StageLimits& limits = kStageLimits[stage];
  const std::vector<uint32_t> peers_ms = figures_of_peers(stage, sample.peers);
  // A node leaves the load balancer only if most of its peers still work in time, however long it has waited itself.
  const size_t median = peers_ms.empty() ? 0 : (peers_ms.size() - 1) / 2;
  const bool peers_hang = !peers_ms.empty() && peers_ms[median] >= kPeerHangsMs;
  // A step that has ended raises no finding, so a stall that the peers left a moment earlier does not count.
  const uint32_t stalled_ms = hung_[stage].holds() ? figure_of(own).value_or(0) : own.waiting_ms;
  hung_[stage].observe(peers_hang ? false : is_much_slower(stalled_ms, limits.hung_ms, peers_ms, median));

  // One busy partition slows three disks, however many others are idle. So at most one peer's disk may be as slow as this one.
  // Slow links may be those of a whole zone.
  const size_t rank = stage == model::Stage::kLink ? median : static_cast<size_t>(peers_ms.size() >= 4);
  const std::optional<bool> is_slow = is_much_slower(own.step_ms, limits.slow_ms, peers_ms, rank);
  // A read's step is divided among those in flight, so only the comparison applies to it.
  const uint32_t unloaded_min_ms = stage == model::Stage::kReading ? 0 : limits.slow_ms;
  const bool load_explains =
      is_slow == true && is_much_slower(unloaded_step_ms(stage, sample), unloaded_min_ms, peers_ms, rank) == false;
  slow_[stage].observe(load_explains ? std::nullopt : is_slow);
}

Judgement HealthJudge::judge(const HealthSample& sample) {
  using enum Impairment;
  Judgement judgement;
  HealthReport& report = judgement.report;
  std::optional<model::Stage> hung;
  std::optional<model::Stage> slow;
  std::optional<model::Stage> still;
  for (const model::Stage stage : model::kStages) {
    judge_stage(stage, sample);
    report.stage_ms[stage] = figure_of(sample.stages[stage]);
    const auto is_late = [stage](const HealthReport& node) { return node.stage_ms[stage] >= kStageLimits[stage].slow_ms; };
    const bool doubts = is_late(report) || hung_[stage].holds() || slow_[stage].holds();
    report.wants_reports |= doubts;
    if (stage == model::Stage::kLink) continue;
    report.wants_syncs |= doubts;
    judgement.doubted[stage] = doubts || std::ranges::any_of(sample.peers, is_late);
    if (!hung && hung_[stage].holds()) hung = stage;
    if (!slow && slow_[stage].holds()) slow = stage;
    if (!still && sample.stages[stage].waiting_ms >= kStageLimits[stage].hung_ms) still = stage;
  }
  judgement.stage = hung ? hung : slow ? slow : still;
  judgement.doubted[model::Stage::kLog] = report.wants_syncs || std::ranges::any_of(sample.peers, &HealthReport::wants_syncs);
  hung_samples_ = hung ? hung_samples_ + 1 : 0;

  const bool advanced = std::exchange(metadata_index_, sample.metadata_index) != sample.metadata_index;
  const bool metadata_stuck = sample.awaits_metadata && sample.has_majority && !advanced;
  const auto is_ahead = [&](const HealthReport& peer) { return peer.metadata_index > sample.metadata_index; };
  stale_.observe(metadata_stuck && std::ranges::any_of(sample.peers, is_ahead));
  lacks_keys_.observe(opens_fewer_secrets(sample));
  no_majority_.observe(!sample.has_majority);

  Verdict verdict = sample.facts;
  // Peers of every release know what to do about a hung disk, and any other stage that hangs needs the same.
  verdict.set(kDiskHung, hung.has_value());
  // That explains the next two.
  verdict.set(kDiskSlow, slow && !hung);
  verdict.set(kMetadataStale, stale_.holds() && !hung);
  verdict.set(kNoMajority, no_majority_.holds());
  if (lacks_keys_.holds()) verdict.set(kKeysUnusable, true);
  verdict.set(kRecovering, after_fault_.observe(verdict.has_any({kDiskSlow, kDiskHung, kDiskFull, kMetadataStale})));

  const bool is_link_slow = slow_[model::Stage::kLink].holds();
  report.link_slow = after_slow_link_.observe(is_link_slow) || is_link_slow;
  report.verdict = verdict;
  report.metadata_index = sample.metadata_index;
  report.unopened_secrets = sample.unopened_secrets;
  report.hung_seconds = hung_samples_ / kHealthSamplesPerSecond;
  report.wants_reports |= metadata_stuck || sample.unopened_secrets != 0;
  return judgement;
}

}  // namespace stator::cluster
