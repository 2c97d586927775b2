// Compares a collection's keys in the older half of the windows with those in the newer half. Chance can make steady work seem to
// drift, but that only delays its split.
#include "cluster/load/drift_watch.h"

#include <algorithm>
#include <cmath>
#include <functional>

namespace stator::cluster {
namespace {

constexpr size_t kDriftWindowsMin = 10;
constexpr size_t kDriftWindowsMax = 20;
constexpr size_t kDriftKeysPerWindow = 256;
// Under steady work, one half has so many keys beyond all those of the other half in one case of 16.
constexpr size_t kDriftEdgeKeys = 4;
constexpr double kDriftDeviations = 3;

// Without duplicates, because one large request is sampled many times.
std::vector<std::string_view> distinct_keys_of(std::span<const std::vector<std::string>> windows, std::string_view hash) {
  std::vector<std::string_view> keys;
  for (const auto& window : windows) {
    for (const std::string& key : window) {
      if (key.size() > hash.size() && key.starts_with(hash)) keys.emplace_back(key);
    }
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

// The work must both reach new keys and leave old ones, since a range that only grows keeps work on each side.
// REQUIRES: each list is sorted by `before`, and has at least kDriftEdgeKeys keys.
bool drifts_forward(std::span<const std::string_view> older, std::span<const std::string_view> newer, std::string_view at,
                    const auto& before) {
  if (!before(older.back(), newer[newer.size() - kDriftEdgeKeys])) return false;
  if (before(older[kDriftEdgeKeys - 1], newer.front())) return true;
  // Stray requests for old items hide the trailing edge, but not that the share behind the cut falls.
  const auto share_behind = [&](std::span<const std::string_view> keys) {
    return static_cast<double>(std::ranges::lower_bound(keys, at, before) - keys.begin()) / static_cast<double>(keys.size());
  };
  const double deviation = std::sqrt((0.25 / static_cast<double>(older.size())) + (0.25 / static_cast<double>(newer.size())));
  return share_behind(older) - share_behind(newer) > kDriftDeviations * deviation;
}

}  // namespace

void DriftWatch::add(std::span<const LoadSample> samples) {
  if (windows_.size() == kDriftWindowsMax) windows_.erase(windows_.begin());
  std::vector<std::string>& keys = windows_.emplace_back(std::min(samples.size(), kDriftKeysPerWindow));
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = samples[i * samples.size() / keys.size()].key;
}

bool DriftWatch::is_ready() const { return windows_.size() >= kDriftWindowsMin; }

bool DriftWatch::drifts_across(std::string_view at) const {
  const std::string_view hash = at.substr(0, model::kHashSize);
  auto older = distinct_keys_of(std::span(windows_).first(windows_.size() / 2), hash);
  auto newer = distinct_keys_of(std::span(windows_).last(windows_.size() / 2), hash);
  if (std::min(older.size(), newer.size()) < kDriftEdgeKeys) return false;
  if (drifts_forward(older, newer, at, std::less())) return true;
  std::ranges::reverse(older);
  std::ranges::reverse(newer);
  return drifts_forward(older, newer, at, std::greater());
}

}  // namespace stator::cluster
