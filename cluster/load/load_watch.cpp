// Averages, minimums and samples over the last windows.
#include "cluster/load/load_watch.h"

#include <algorithm>
#include <iterator>

#include "model/assert.h"

namespace stator::cluster {
namespace {

constexpr size_t kAveragedWindows = 5;
constexpr size_t kProvisionalWindows = 3;
constexpr double kSamplesPerSecond = 300;
// With few requests a rough cut has to do, once keys have been sampled for some time.
constexpr size_t kRoughSamplesMin = 16;

double item_rate(const LoadWindow& window) { return static_cast<double>(window.items) / window.seconds; }

bool cuts_a_collection(const LoadCut& cut) { return cut.at.size() > model::kHashSize; }

}  // namespace

void update_load_average(double& average, double latest, size_t windows) {
  average += (latest - average) / static_cast<double>(std::min(windows, kAveragedWindows));
}

void LoadWatch::add(uint32_t range_epoch, ReplicaRole role, const LoadWindow& window, std::vector<LoadSample> samples) {
  STATOR_ASSERT(window.seconds > 0, "a window takes time");
  if (range_epoch != load_.range_epoch || role != role_) {  // this window has work from before the change
    const WorkRate before = load_.work;
    *this = LoadWatch(load_.partition, range_epoch, role);
    load_.work = before;
    return;
  }
  if (windows_.size() == kSustainedWindows) windows_.erase(windows_.begin());
  windows_.push_back(window);
  if (windows_.size() >= kProvisionalWindows) load_.provisional = false;
  // The load began at some time within the first window, so the second one replaces it.
  const size_t averaged = std::max<size_t>(windows_.size() - 1, 1);
  update_load_average(measured_.writes, window.work.writes, averaged);
  update_load_average(measured_.leader_reads, window.work.leader_reads, averaged);
  update_load_average(measured_.replica_reads, window.work.replica_reads, averaged);
  if (!load_.provisional || measured_.total() > load_.work.total()) load_.work = measured_;
  if (windows_.size() == kSustainedWindows) {
    load_.sustained_items = static_cast<uint32_t>(std::min(item_rate(std::ranges::min(windows_, {}, item_rate)), 1e9));
    load_.at_partition_limit = limit_share() >= kAtLimitShare;
  }
  if (sampled_windows_ != 0) drift_.add(samples);
  std::ranges::move(samples, std::back_inserter(samples_));
  if (samples_.size() > kLoadSamplesMax) samples_.erase(samples_.begin(), samples_.end() - kLoadSamplesMax);
}

uint64_t LoadWatch::look_for_cuts(bool within_collections) {
  if (measured_.total() == 0) return 0;
  if (samples_.size() >= (++sampled_windows_ > kAveragedWindows ? kRoughSamplesMin : kLoadSamplesMax / 2)) {
    load_.cuts = lasting_cuts(within_collections);
    const auto without_key = static_cast<size_t>(std::ranges::count_if(samples_, &std::string::empty, &LoadSample::key));
    windows_without_cuts_ = load_.cuts.empty() && 2 * without_key < samples_.size() ? windows_without_cuts_ + 1 : 0;
    if (!drift_.is_ready() && std::ranges::any_of(load_.cuts, cuts_a_collection)) load_.cuts.clear();
  }
  // An odd interval is unlikely to fall in step with requests that repeat in a cycle.
  return static_cast<uint64_t>(1e6 * measured_.total() / std::clamp(items_per_second(), 1.0, kSamplesPerSecond)) | 1U;
}

// Hashes scatter the collections, so work only drifts within one.
std::vector<LoadCut> LoadWatch::lasting_cuts(bool within_collections) const {
  std::vector<LoadCut> cuts = find_load_cuts(samples_, within_collections);
  const auto drifts = [this](const LoadCut& cut) { return cuts_a_collection(cut) && drift_.drifts_across(cut.at); };
  if (std::ranges::any_of(cuts, drifts)) return find_load_cuts(samples_, /*within_collections=*/false);
  return cuts;
}

bool LoadWatch::is_tied_by_transactions() const {
  std::vector<LoadSample> untied = samples_;
  for (LoadSample& sample : untied) {
    if (sample.is_transaction) sample.range.reset();
  }
  return !find_load_cuts(untied, /*within_collections=*/false).empty();
}

std::string LoadWatch::busy_collection() const {
  const std::vector<LoadCut> cuts = lasting_cuts(/*within_collections=*/true);
  return cuts.empty() ? std::string() : cuts.front().at;
}

void LoadWatch::forget_cuts() {
  samples_ = std::vector<LoadSample>();
  drift_ = {};
  load_.cuts.clear();
  sampled_windows_ = windows_without_cuts_ = 0;
}

double LoadWatch::items_per_second() const {
  double mean = 0;
  for (const LoadWindow& window : windows_) mean += item_rate(window) / static_cast<double>(windows_.size());
  return mean;
}

double LoadWatch::limit_share() const {
  double reads = 0;
  double writes = 0;
  for (const LoadWindow& window : windows_) {
    reads += window.read_limit_share;
    writes += window.write_limit_share;
  }
  return windows_.empty() ? 0 : std::max(reads, writes) / static_cast<double>(windows_.size());
}

}  // namespace stator::cluster
