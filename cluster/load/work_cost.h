// The one measure of load: what a request costs a replica, in nominal microseconds of CPU time. The figures only have to be right
// relative to each other, because they are scaled by the CPU time that each node really uses (docs/internals/load.md). Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "cluster/wire/load_report.h"

namespace stator::cluster {

constexpr uint64_t write_cost_micros(uint64_t items, uint64_t bytes) { return (20 * items) + (bytes / 200); }
// `seeks` counts keys that are looked up and pages that are begun, and `rows` the items that pages walk.
constexpr uint64_t read_cost_micros(uint64_t seeks, uint64_t rows, uint64_t bytes) {
  return (10 * seeks) + rows + (bytes / 1000);
}

// What a write costs its leader beyond what it costs every replica: evaluating it, and sending it to the followers.
inline constexpr double kLeaderWriteSurcharge = 0.5;

// The share of its cores in use, or of the time for which its work waits, from which a node is relieved of work.
inline constexpr double kBusyUtilization = 0.6;
// A partition's writes run on one thread at a time. That thread is nearly saturated when they take so many cores in all.
inline constexpr double kPartitionCoresMax = 1.5;

// The real cores that a nominal core of `work` takes on a node. It is capped, so that a trickle of requests is not blamed for the
// CPU time of a backup or a compaction.
inline double cores_per_work(const LoadReport& node, double work) {
  constexpr double kCoresPerWorkMax = 50;
  return work > 0 ? std::min(node.used_cores / work, kCoresPerWorkMax) : 0;
}

// The part of the share `waiting` that so much work can account for. A trickle of requests that waits has met a stalled disk or
// other processes, and a split would cure neither. The cap ignores the cores, because a disk does not grow with them.
inline double waiting_caused_by(double work, double waiting) {
  constexpr double kWaitingPerWorkMax = 50;
  return std::min(waiting, work * kWaitingPerWorkMax);
}

}  // namespace stator::cluster
