// HealthJudge: reaches a node's verdict from what it achieves in each stage, and what its peers achieve
// (docs/internals/health.md). Speed is only judged by comparison, so a fault that all nodes share moves nothing. Pure.
//
// Time is counted in samples, so a process that was paused or starved draws no conclusion from the time that it missed.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/wire/health_report.h"

namespace stator::cluster {

inline constexpr int kHealthSamplesPerSecond = 4;
inline constexpr uint32_t kPeerHangsMs = 1'000;  // a peer with such a wait in any stage may share this node's fault
inline constexpr uint32_t kMuchSlowerFactor = 5;
// A node gets its leaderships back this long after a fault. The period doubles with each relapse.
inline constexpr int kStableSamples = 10 * kHealthSamplesPerSecond;
inline constexpr int kStableSamplesMax = 16 * kStableSamples;

struct StageLimits {
  uint32_t slow_ms;  // a faster stage is never slow, whatever the peers achieve
  uint32_t hung_ms;
  int samples_to_be_slow;
};
// All replicas write the same log, so it can be compared soonest. The other limits leave room for a node that is merely the
// busiest. A link that stands still is given up by the link itself.
inline constexpr model::PerStage<StageLimits> kStageLimits{{{
    {50, 1'000, 12},      // the log
    {100, 3'000, 12},     // reading
    {100, 3'000, 12},     // applying
    {1'000, 5'000, 12},   // executors
    {20, UINT32_MAX, 3},  // the link
}}};

struct StageSample {
  // How long a step of fixed size has taken lately: a sync, a probe or a round trip. Unlike the wait in a queue, this hardly
  // grows with the node's load.
  std::optional<uint32_t> step_ms = std::nullopt;
  uint32_t waiting_ms = 0;  // how long the oldest work has stood still
};

struct HealthSample {
  Verdict facts = {};  // causes that need no judgement, such as a full disk
  model::PerStage<StageSample> stages = {};
  uint32_t reads_in_flight = 0;
  uint32_t link_arrival_ms = UINT32_MAX;  // its step, without the time for which responses waited for this node's own thread
  bool has_majority = true;
  uint64_t metadata_index = 0;
  bool awaits_metadata = false;  // it lacks committed entries of group 0, or a leader who would send them
  uint32_t unopened_secrets = 0;
  std::vector<HealthReport> peers = {};  // recent ones
};

struct Judgement {
  HealthReport report = {};
  std::optional<model::Stage> stage =
      std::nullopt;                    // that hangs or is slow; or else one that stands still, whatever the peers do
  model::PerStage<bool> doubted = {};  // by this node or a peer, so the next sample should have its step
};

class HealthJudge {
 public:
  HealthJudge();

  Judgement judge(const HealthSample& sample);

 private:
  // A finding that changes only when the samples against it outweigh those for it by a margin. One for it counts twice.
  class Finding {
   public:
    Finding() = default;
    Finding(int samples_to_raise, int samples_to_clear) : to_raise_(samples_to_raise), to_clear_(samples_to_clear) {}
    // An empty value is no evidence either way.
    void observe(std::optional<bool> faulty);
    bool holds() const { return holds_; }

   private:
    int to_raise_ = 1;
    int to_clear_ = 1;
    int contrary_ = 0;
    bool holds_ = false;
  };

  // The time after a fault for which leaderships stay away.
  class StablePeriod {
   public:
    // Returns whether the fault has ended and the period has not.
    bool observe(bool faulty);

   private:
    int period_ = 0;  // in samples; 0 if there was no fault for long
    int samples_ = 0;
  };

  void judge_stage(model::Stage stage, const HealthSample& sample);

  model::PerStage<Finding> hung_;
  model::PerStage<Finding> slow_;
  Finding stale_{16, 1};
  Finding lacks_keys_{4, 1};
  Finding no_majority_{8, 1};
  uint64_t metadata_index_ = 0;  // of the previous sample
  uint32_t hung_samples_ = 0;
  StablePeriod after_fault_;
  StablePeriod after_slow_link_;
};

}  // namespace stator::cluster
