// The comparisons with peers, and the hysteresis.
#include "cluster/metadata/health_judge.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace stator::cluster {
namespace {

constexpr int kRelapseSamples = 600 * kHealthSamplesPerSecond;  // a fault within this time of the last is a relapse

// Compares with the peer at `rank` of `peers_ms`, which has the slowest first.
std::optional<bool> is_much_slower(std::optional<uint32_t> own_ms, uint32_t threshold_ms, const std::vector<uint32_t>& peers_ms,
                                   size_t rank) {
  if (!own_ms) return std::nullopt;
  if (*own_ms < threshold_ms) return false;
  if (peers_ms.empty()) return std::nullopt;
  return *own_ms / kMuchSlowerFactor >= peers_ms[rank];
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

void HealthJudge::judge_disk(const HealthSample& sample) {
  std::vector<uint32_t> peers_ms;
  for (const HealthReport& peer : sample.peers) {
    if (peer.sync_ms) peers_ms.push_back(*peer.sync_ms);
  }
  std::ranges::sort(peers_ms, std::greater<>());
  // A node leaves the load balancer only if most of its peers still sync in time, however long it has waited itself.
  const size_t median = peers_ms.empty() ? 0 : (peers_ms.size() - 1) / 2;
  const bool peers_hang = !peers_ms.empty() && peers_ms[median] >= kHungSyncMs;
  // A sync that has ended raises no finding, so a stall that the peers left a moment earlier does not count.
  const std::optional<uint32_t> stalled_ms = hung_.holds() ? sample.sync_ms : std::optional(sample.waiting_ms);
  hung_.observe(peers_hang ? false : is_much_slower(stalled_ms, kHungSyncMs, peers_ms, median));
  hung_samples_ = hung_.holds() || sample.facts.has(Impairment::kDiskHung) ? hung_samples_ + 1 : 0;
  // One busy partition slows three disks, however many others are idle. So at most one peer may be as slow as this node.
  slow_.observe(is_much_slower(sample.sync_ms, kSlowSyncMs, peers_ms, peers_ms.size() >= 4 ? 1 : 0));
}

bool HealthJudge::is_recovering(Verdict verdict) {
  using enum Impairment;
  if (verdict.has_any({kDiskSlow, kDiskHung, kDiskFull, kMetadataStale})) {
    if (stable_samples_ >= stable_period_) stable_period_ = std::clamp(2 * stable_period_, kStableSamples, kStableSamplesMax);
    stable_samples_ = 0;
    return false;
  }
  if (stable_period_ != 0 && ++stable_samples_ >= kRelapseSamples) stable_period_ = 0;
  return stable_samples_ < stable_period_;
}

HealthReport HealthJudge::judge(const HealthSample& sample) {
  judge_disk(sample);
  const bool advanced = std::exchange(metadata_index_, sample.metadata_index) != sample.metadata_index;
  const bool metadata_stuck = sample.awaits_metadata && sample.has_majority && !advanced;
  const auto is_ahead = [&](const HealthReport& peer) { return peer.metadata_index > sample.metadata_index; };
  stale_.observe(metadata_stuck && std::ranges::any_of(sample.peers, is_ahead));
  lacks_keys_.observe(opens_fewer_secrets(sample));
  no_majority_.observe(!sample.has_majority);

  Verdict verdict = sample.facts;
  if (hung_.holds()) verdict.set(Impairment::kDiskHung, true);
  // A hung disk explains the next two.
  verdict.set(Impairment::kDiskSlow, slow_.holds() && !hung_.holds());
  verdict.set(Impairment::kMetadataStale, stale_.holds() && !hung_.holds());
  verdict.set(Impairment::kNoMajority, no_majority_.holds());
  if (lacks_keys_.holds()) verdict.set(Impairment::kKeysUnusable, true);
  verdict.set(Impairment::kRecovering, is_recovering(verdict));

  const bool doubts_disk = sample.sync_ms.value_or(0) >= kSlowSyncMs || hung_.holds() || slow_.holds();
  return {.verdict = verdict,
          .sync_ms = sample.sync_ms,
          .metadata_index = sample.metadata_index,
          .unopened_secrets = sample.unopened_secrets,
          .hung_seconds = hung_samples_ / kHealthSamplesPerSecond,
          .wants_reports = doubts_disk || metadata_stuck || sample.unopened_secrets != 0,
          .wants_syncs = doubts_disk};
}

}  // namespace stator::cluster
