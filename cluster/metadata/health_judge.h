// HealthJudge: reaches a node's verdict from what it achieves and what its peers achieve (docs/internals/health.md). Speed is
// only judged by comparison, so a fault that all nodes share moves nothing. Pure.
//
// Time is counted in samples, so a process that was paused or starved draws no conclusion from the time that it missed.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/wire/health_report.h"

namespace stator::cluster {

inline constexpr int kHealthSamplesPerSecond = 4;
inline constexpr uint32_t kSlowSyncMs = 50;  // a faster disk is never slow, whatever its peers achieve
inline constexpr uint32_t kHungSyncMs = 1'000;
inline constexpr uint32_t kMuchSlowerFactor = 5;
// A node gets its leaderships back this long after a fault. The period doubles with each relapse.
inline constexpr int kStableSamples = 10 * kHealthSamplesPerSecond;
inline constexpr int kStableSamplesMax = 16 * kStableSamples;

struct HealthSample {
  Verdict facts = {};  // causes that need no judgement, such as a full disk
  std::optional<uint32_t> sync_ms = std::nullopt;
  uint32_t waiting_ms = 0;  // for how long the sync that is running has run
  bool has_majority = true;
  uint64_t metadata_index = 0;
  bool awaits_metadata = false;  // it lacks committed entries of group 0, or a leader who would send them
  uint32_t unopened_secrets = 0;
  std::vector<HealthReport> peers = {};  // recent ones
};

class HealthJudge {
 public:
  // Returns the node's own report, with its verdict.
  HealthReport judge(const HealthSample& sample);

 private:
  // A finding that changes only when the samples against it outweigh those for it by a margin. One for it counts twice.
  class Finding {
   public:
    Finding(int samples_to_raise, int samples_to_clear) : to_raise_(samples_to_raise), to_clear_(samples_to_clear) {}
    // An empty value is no evidence either way.
    void observe(std::optional<bool> faulty);
    bool holds() const { return holds_; }

   private:
    int to_raise_;
    int to_clear_;
    int contrary_ = 0;
    bool holds_ = false;
  };

  void judge_disk(const HealthSample& sample);
  bool is_recovering(Verdict verdict);

  Finding hung_{3, 4};
  Finding slow_{12, 8};
  Finding stale_{16, 1};
  Finding lacks_keys_{4, 1};
  Finding no_majority_{8, 1};
  uint64_t metadata_index_ = 0;  // of the previous sample
  uint32_t hung_samples_ = 0;
  int stable_period_ = 0;  // in samples; 0 if there was no fault for long
  int stable_samples_ = 0;
};

}  // namespace stator::cluster
