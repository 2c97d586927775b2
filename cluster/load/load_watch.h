// LoadWatch: turns what a replica has counted in each window of about a second into its part of a LoadReport. Pure; one thread
// at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/load/drift_watch.h"
#include "cluster/load/load_cuts.h"
#include "cluster/wire/load_report.h"

namespace stator::cluster {

inline constexpr size_t kSustainedWindows = 10;
inline constexpr size_t kLoadSamplesMax = 1024;
// A throttled partition counts as being at its limit from this share of it.
inline constexpr double kAtLimitShare = 0.9;

enum class ReplicaRole : uint8_t { kRemoved, kFollower, kLeader };

// What a replica has served in one window.
struct LoadWindow {
  double seconds = 1;
  uint64_t items = 0;
  WorkRate work = {};
  // The capacity units that its hot slices have consumed, as shares of what one may. Zero unless the table is throttled.
  double read_limit_share = 0;
  double write_limit_share = 0;
};

class LoadWatch {
 public:
  LoadWatch(model::PartitionId partition, uint32_t range_epoch, ReplicaRole role)
      : load_{partition, range_epoch, true}, role_(role) {}

  // `samples` are from that window. After a split or a change of the role, measuring starts again. The earlier work is
  // reported as provisional meanwhile, so that it does not seem to vanish before another replica reports it.
  void add(uint32_t range_epoch, ReplicaRole role, const LoadWindow& window, std::vector<LoadSample> samples);
  // Updates the cuts. Returns after how many nominal microseconds of work the replica should sample each further key.
  uint64_t look_for_cuts(bool within_collections);
  // Frees the samples of a replica that is not busy.
  void forget_cuts();

  const ReplicaLoad& load() const { return load_; }
  // Means over the last kSustainedWindows windows.
  double items_per_second() const;
  double limit_share() const;
  // No cut has been found for kSustainedWindows windows, although there were enough sampled keys.
  bool has_hot_key() const { return windows_without_cuts_ >= kSustainedWindows; }
  // Returns a key of the collection within which a cut would divide the work, or an empty string. REQUIRES: has_hot_key().
  std::string busy_collection() const;
  // There would be a cut between collections if no transaction crossed it. REQUIRES: has_hot_key().
  bool is_tied_by_transactions() const;
  bool is_idle() const { return !load_.provisional && items_per_second() == 0; }

 private:
  std::vector<LoadCut> lasting_cuts(bool within_collections) const;

  ReplicaLoad load_;
  ReplicaRole role_;
  WorkRate measured_;
  std::vector<LoadWindow> windows_;  // the oldest first
  std::vector<LoadSample> samples_;  // the oldest first
  DriftWatch drift_;
  size_t sampled_windows_ = 0;
  size_t windows_without_cuts_ = 0;
};

// Moves an average toward the figure of the latest window. `windows` counts that one too, and only matters for the first few.
void update_load_average(double& average, double latest, size_t windows = SIZE_MAX);

}  // namespace stator::cluster
