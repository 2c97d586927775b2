// The rate changes by a factor in each period, so it adapts to a small machine as quickly as to a large one.
#include "os/background_rate.h"

#include <algorithm>
#include <cmath>

namespace stator::os {
namespace {

constexpr double kLateShareTarget = 0.01;
constexpr double kRateGain = 0.05;  // the growth in a period without a late request
constexpr double kStartingGrowth = 1.5;
constexpr double kRateCutMax = 0.5;              // so that one stall does not decide the rate
constexpr double kNoiseMax = 0.1;                // a higher share means overload
constexpr WorkUnits kTrickleUnitsMax = 200'000;  // in one period, which is less than any job's piece

// One late request among a few says little, so it counts as one in a hundred, unless it is more than a quarter of them.
double late_share_of(model::LateRequests requests) {
  const uint64_t counted = std::max(requests.all, std::min<uint64_t>(100, 25 * requests.all));
  return static_cast<double>(requests.late) / static_cast<double>(counted);
}

}  // namespace

void BackgroundRate::update(model::LateRequests requests, WorkUnits spent) {
  periods_without_work_ = spent > kTrickleUnitsMax ? 0 : std::min(periods_without_work_ + 1, kIdlePeriods);
  periods_without_clients_ = requests.all != 0 ? 0 : std::min(periods_without_clients_ + 1, kQuietPeriods);
  if (periods_without_clients_ == kQuietPeriods) {
    rate_ = kMax;
    return;
  }
  const bool is_idle = periods_without_work_ == kIdlePeriods;
  // A period in which no request ends may be a stall, so it is no reason to speed up.
  if (requests.all != 0) {
    const double late_share = late_share_of(requests);
    if (is_idle) {
      recent_noise_ += (late_share - recent_noise_) / 10;
      if (recent_noise_ <= kNoiseMax) lasting_noise_ += (recent_noise_ - lasting_noise_) / 600;
    }
    const double target = kLateShareTarget + std::min(recent_noise_, lasting_noise_);
    is_starting_ = (is_starting_ || is_idle) && late_share <= target;
    rate_ *= is_starting_ ? kStartingGrowth : std::exp(std::max(kRateGain * (1 - late_share / target), -kRateCutMax));
  }
  // A rate that was not tried proves nothing, so new work starts moderately.
  rate_ = std::clamp(rate_, kMin, is_idle ? kInitial : kMax);
}

}  // namespace stator::os
