// The schedule of checks, and the choice of a breadth from their results.
#include "storage/vectors/recall_checks.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "model/assert.h"

namespace stator::storage {
namespace {

constexpr double kToleratedMisses = 0.018;
constexpr uint64_t kAveragedChecks = 64;
// The first searches of a kind are all checked. Then the gaps grow, until checks add about kCheckedVectorsPerSearch distances to
// the average search, and are too rare to change the 99th percentile of the latency.
constexpr uint64_t kInitialChecks = 16;
constexpr uint64_t kCheckedVectorsPerSearch = 32;
constexpr uint64_t kSettledGapMin = 200;
// A search that misses all results causes so many further checks. These die out unless more than an eighth is missed on average.
constexpr double kUrgentChecksMax = 8;

}  // namespace

RecallChecks::Kind& RecallChecks::kind_of(const Query& query) {
  const auto band = std::ranges::count_if(kRemotenessLimits, [&](double limit) { return query.remoteness > limit; });
  return kinds_.at((2 * static_cast<size_t>(band)) + (query.filtered ? 1 : 0));
}

RecallChecks::Plan RecallChecks::plan(const Query& query, uint64_t vectors) {
  const os::MutexLock lock(mutex_);
  Kind& kind = kind_of(query);
  if (kind.urgent_checks != 0) {
    --kind.urgent_checks;
  } else if (kind.unchecked < kind.gap) {
    ++kind.unchecked;
    return {.doublings = kind.doublings};
  }
  const uint64_t later = kind.checks - std::min(kind.checks, kInitialChecks);
  const uint64_t mean_gap = std::min(later * later / 8, std::max(kSettledGapMin, vectors / kCheckedVectorsPerSearch));
  // A fixed gap could meet the same one of an application's recurring queries every time.
  kind.gap = random_() % ((2 * mean_gap) + 1);
  return {.doublings = kind.doublings, .checks = true, .unchecked = std::exchange(kind.unchecked, 0)};
}

void RecallChecks::record(const Query& query, const Misses& misses) {
  STATOR_ASSERT(misses[kExact] == 0, "an exact search misses nothing");
  const os::MutexLock lock(mutex_);
  Kind& kind = kind_of(query);
  kind.urgent_checks = std::max(kind.urgent_checks, static_cast<uint64_t>(kUrgentChecksMax * misses.at(kind.doublings)));
  const auto averaged = static_cast<double>(std::min(++kind.checks, kAveragedChecks));
  for (size_t i = 0; i < kExact; ++i) kind.misses.at(i) += (misses.at(i) - kind.misses.at(i)) / averaged;
  // A few checks may have been lucky, so they have to show more.
  const double tolerated = kToleratedMisses * std::sqrt(averaged / kAveragedChecks);
  kind.doublings = 0;
  while (kind.misses.at(kind.doublings) > tolerated) ++kind.doublings;
}

void RecallChecks::restart() {
  const os::MutexLock lock(mutex_);
  for (Kind& kind : kinds_) kind.checks = kind.gap = 0;
}

}  // namespace stator::storage
