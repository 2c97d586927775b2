// Tries the boundaries around a quantile of the sampled keys.
#include "cluster/load/load_cuts.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string_view>
#include <utility>

#include "model/assert.h"
#include "model/key.h"

namespace stator::cluster {
namespace {

constexpr double kHalfShareMin = 0.2;
// A cut between collections is preferred unless it misses the desired share by this much more.
constexpr double kCollectionCutTolerance = 0.1;
// What a transaction costs each half beyond its present cost, once it has to prepare and commit in separate log entries.
constexpr double kCrossingSurcharge = 0.5;

enum class CutSide : uint8_t { kLeft, kRight };

std::string_view lower_end(const LoadSample& sample) { return sample.range ? sample.range->from : sample.key; }
// Empty if the range has no end.
std::string_view upper_end(const LoadSample& sample) { return sample.range ? sample.range->to : sample.key; }

// A request that crosses the cut would go to both halves, so it relieves neither.
bool is_only_on(CutSide side, const LoadSample& sample, std::string_view at) {
  if (side == CutSide::kRight) return lower_end(sample) >= at;
  return sample.range ? !sample.range->to.empty() && sample.range->to <= at : sample.key < at;
}

double share_only_on(CutSide side, std::span<const LoadSample> samples, std::string_view at) {
  const auto count = std::ranges::count_if(samples, [&](const LoadSample& sample) { return is_only_on(side, sample, at); });
  return static_cast<double>(count) / static_cast<double>(samples.size());
}

// The share of the present work that a cut would add to each half.
double surcharge_at(std::span<const LoadSample> samples, std::string_view at) {
  const auto crossing = std::ranges::count_if(samples, [at](const LoadSample& sample) {
    return sample.is_transaction && !is_only_on(CutSide::kLeft, sample, at) && !is_only_on(CutSide::kRight, sample, at);
  });
  return kCrossingSurcharge * static_cast<double>(crossing) / static_cast<double>(samples.size());
}

// Nothing for a single key.
std::optional<model::KeyRange> range_around_keys(std::span<const std::string> keys) {
  if (keys.size() == 1) return std::nullopt;
  const auto [first, last] = std::ranges::minmax_element(keys);
  return model::KeyRange{*first, *last + '\0'};
}

// Moves the cut into one side, past so many quarters of that side's samples. REQUIRES: the side has a sample.
std::string edge_of_work(CutSide side, std::span<const LoadSample> samples, std::string_view at, size_t quarters) {
  const bool left = side == CutSide::kLeft;
  std::vector<std::string_view> ends;
  for (const LoadSample& sample : samples) {
    if (is_only_on(side, sample, at)) ends.push_back(left ? upper_end(sample) : lower_end(sample));
  }
  std::ranges::sort(ends);
  const size_t passed = ends.size() * quarters / 4;
  const std::string_view edge = ends.at(left ? ends.size() - 1 - passed : passed);
  const std::string_view hash = edge.substr(0, model::kHashSize);
  if (at.size() > model::kHashSize && at.starts_with(hash)) return left ? std::string(edge) + '\0' : std::string(edge);
  // Sort keys that advance within another collection never reach the cut.
  return left ? std::min(model::prefix_end(hash), std::string(at)) : std::string(hash);
}

// The side must have its share of all the work, and part of both the oldest and the newest. Work that has moved toward the cut in
// between, like the head of a queue, does not count: it will cross the cut and leave an empty partition behind.
bool keeps_work(CutSide side, std::span<const LoadSample> samples, std::string_view at) {
  const size_t third = (samples.size() + 2) / 3;
  const auto oldest = samples.first(third);
  if (share_only_on(side, samples, at) < kHalfShareMin + surcharge_at(samples, at)) return false;
  if (share_only_on(side, oldest, at) < kHalfShareMin / 2) return false;
  const auto newest_beyond = [&](size_t quarters) {
    return share_only_on(side, samples.last(third), edge_of_work(side, oldest, at, quarters));
  };
  // If a cut lies among a queue's latest puts, only the far end of the side shows that the head is moving.
  return newest_beyond(1) >= kHalfShareMin / 2 && (at.size() <= model::kHashSize || newest_beyond(3) >= kHalfShareMin / 8);
}

// Half of each request that crosses the cut counts for the left side.
double left_share_at(std::span<const LoadSample> samples, std::string_view at) {
  return (1 + share_only_on(CutSide::kLeft, samples, at) - share_only_on(CutSide::kRight, samples, at)) / 2;
}

}  // namespace

LoadSample page_sample(model::KeyRange range, bool forward, std::string_view last_key) {
  if (!last_key.empty()) {
    if (forward) {
      range.to = std::string(last_key) + '\0';
    } else {
      range.from = last_key;
    }
    return {std::string(last_key), std::move(range)};
  }
  const std::string hash = range.from.substr(0, model::kHashSize);
  if (hash.size() < model::kHashSize || range.to.empty() || range.to > model::prefix_end(hash)) return {{}, std::move(range)};
  // A page that continues another begins at an item's key followed by a zero byte.
  std::string key = range.from.substr(0, std::max(range.from.find_last_not_of('\0') + 1, model::kHashSize));
  return {std::move(key), std::move(range)};
}

LoadSample batch_sample(std::span<const std::string> keys, uint64_t choice) {
  STATOR_ASSERT(!keys.empty(), "a batch has an item");
  const size_t parts = keys.size() + 1;
  if (choice % parts < keys.size()) return {keys[choice % parts]};
  return {keys[choice / parts % keys.size()], range_around_keys(keys)};
}

LoadSample transaction_sample(std::span<const std::string> keys, uint64_t choice) {
  STATOR_ASSERT(!keys.empty(), "a transaction has an item");
  return {keys[choice % keys.size()], range_around_keys(keys), /*is_transaction=*/true};
}

std::vector<LoadCut> find_load_cuts(std::span<const LoadSample> samples, bool within_collections) {
  std::vector<std::string_view> keys;
  for (const LoadSample& sample : samples) {
    if (!sample.key.empty()) keys.emplace_back(sample.key);
  }
  if (keys.empty()) return {};
  std::ranges::sort(keys);
  std::vector<LoadCut> cuts;
  for (const double share : {1.0 / 2, 1.0 / 3}) {
    LoadCut best;
    double best_error = 1;
    const auto consider = [&](std::string_view at, double penalty) {
      const double left = left_share_at(samples, at);
      const double error = std::abs(left - share) + penalty;
      if (error >= best_error || !keeps_work(CutSide::kLeft, samples, at) || !keeps_work(CutSide::kRight, samples, at)) return;
      best = {std::string(at), left};
      best_error = error;
    };
    const auto next = std::partition_point(keys.begin() + 1, keys.end(),
                                           [&](std::string_view at) { return left_share_at(samples, at) <= share; });
    const std::string_view key = *(next - 1);
    consider(key.substr(0, model::kHashSize), 0);
    consider(model::prefix_end(key.substr(0, model::kHashSize)), 0);
    if (within_collections) {
      consider(key, kCollectionCutTolerance);
      if (next != keys.end()) consider(*next, kCollectionCutTolerance);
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
