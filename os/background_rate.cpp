// The rate changes by a factor in each period, so it adapts to a small machine as quickly as to a large one.
#include "os/background_rate.h"

#include <algorithm>
#include <cmath>

namespace stator::os {
namespace {

constexpr double kLateShareTarget = 0.01;
constexpr double kRateGain = 0.05;   // the growth in a period without a late request
constexpr double kRateCutMax = 0.5;  // so that one stall does not decide the rate
constexpr double kRecentWeight = 0.2;

}  // namespace

void BackgroundRate::update(model::LateRequests requests, WorkUnits spent) {
  recent_work_ += kRecentWeight * (static_cast<double>(spent) / std::chrono::duration<double>(kPeriod).count() - recent_work_);
  periods_without_clients_ = requests.all != 0 ? 0 : std::min(periods_without_clients_ + 1, kQuietPeriods);
  if (periods_without_clients_ == kQuietPeriods) {
    rate_ = kMax;
    return;
  }
  const double late_share = static_cast<double>(requests.late) / static_cast<double>(std::max<uint64_t>(requests.all, 1));
  if (late_share > kLateShareTarget) doubles_ = false;
  rate_ *= doubles_ ? 2 : std::exp(std::max(kRateGain * (1 - late_share / kLateShareTarget), -kRateCutMax));
  // A rate that was not tried proves nothing, so new work starts moderately.
  const bool is_idle = recent_work_ < kMin / 16;
  if (is_idle) doubles_ = true;
  rate_ = std::clamp(rate_, kMin, is_idle ? kInitial : kMax);
}

}  // namespace stator::os
