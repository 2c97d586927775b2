// Tries the boundaries around a quantile of the sampled keys.
#include "cluster/load/load_cuts.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <string_view>
#include <utility>

#include "model/assert.h"
#include "model/key.h"

namespace stator::cluster {
namespace {

constexpr double kHalfShareMin = 0.2;
// A cut between collections is preferred unless it misses the desired share by this much more.
constexpr double kCollectionCutTolerance = 0.1;

// Each half must get its share of all the work, and part of the work of both the oldest and the newest samples.
bool divides_work(const std::deque<std::string>& samples, std::string_view at) {
  const auto has_share = [&](size_t from, size_t count, double share) {
    std::array<size_t, 2> sides{};
    for (size_t i = from; i < from + count; ++i) sides.at(samples[i] < at ? 0 : 1) += samples[i].empty() ? 0 : 1;
    return static_cast<double>(std::min(sides[0], sides[1])) >= share * static_cast<double>(count);
  };
  const size_t third = samples.size() / 3;
  return has_share(0, samples.size(), kHalfShareMin) && has_share(0, third, kHalfShareMin / 2) &&
         has_share(samples.size() - third, third, kHalfShareMin / 2);
}

}  // namespace

std::vector<LoadCut> find_load_cuts(const std::deque<std::string>& samples, bool within_collections) {
  std::vector<std::string_view> sorted(samples.begin(), samples.end());
  std::erase(sorted, std::string_view());
  if (sorted.empty()) return {};
  std::ranges::sort(sorted);
  const auto count = static_cast<double>(sorted.size());
  std::vector<LoadCut> cuts;
  for (const double share : {1.0 / 2, 1.0 / 3}) {
    LoadCut best;
    double best_error = 1;
    const auto consider = [&](std::string_view at, double penalty) {
      const double left = static_cast<double>(std::ranges::lower_bound(sorted, at) - sorted.begin()) / count;
      const double error = std::abs(left - share) + penalty;
      if (error >= best_error || !divides_work(samples, at)) return;
      best = {std::string(at), left};
      best_error = error;
    };
    const std::string_view key = sorted[static_cast<size_t>(share * count)];
    consider(key.substr(0, model::kHashSize), 0);
    consider(model::prefix_end(key.substr(0, model::kHashSize)), 0);
    if (within_collections) {
      consider(key, kCollectionCutTolerance);
      if (const auto next = std::ranges::upper_bound(sorted, key); next != sorted.end()) consider(*next, kCollectionCutTolerance);
    }
    if (!best.at.empty()) cuts.push_back(std::move(best));
  }
  return cuts;
}

const LoadCut& closest_cut(const std::vector<LoadCut>& cuts, double share) {
  STATOR_ASSERT(!cuts.empty(), "there is a cut to choose");
  return *std::ranges::min_element(cuts, {}, [share](const LoadCut& cut) { return std::abs(cut.left_share - share); });
}

}  // namespace stator::cluster
