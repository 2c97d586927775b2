// Target tracking.
#include "cluster/capacity/scaling_plan.h"

#include <algorithm>
#include <cmath>

#include "api/scaling/schedule.h"
#include "model/future_stamp.h"

namespace stator::cluster {
namespace {

constexpr uint64_t kMicrosASecond = 1'000'000;
constexpr uint64_t kMicrosAMinute = 60 * kMicrosASecond;
constexpr int64_t kResumedScheduleSeconds = 90;

bool has_cooled(model::Stamp last, int64_t cooldown_s, model::Stamp now) {
  return model::is_future(last, now) || now.micros >= last.micros + static_cast<uint64_t>(cooldown_s) * kMicrosASecond;
}

// Of which `units` are the target's percentage.
uint64_t capacity_for(double units, double target_percent) {
  return static_cast<uint64_t>(std::ceil(units * 100 / target_percent));
}

// By what the last minutes consumed, whatever the bounds.
std::optional<WantedCapacity> tracked(const api::ScalableTarget& target, uint64_t provisioned,
                                      const std::vector<MinuteUse>& minutes, bool may_grow, bool may_shrink) {
  const api::ScalingPolicy& policy = *target.policy;
  const double a_percent = static_cast<double>(provisioned) / 100;
  const auto last = [&](size_t count) {
    return std::vector<MinuteUse>(minutes.end() - static_cast<std::ptrdiff_t>(count), minutes.end());
  };
  const auto most = [](const std::vector<MinuteUse>& some) { return std::ranges::max(some, {}, &MinuteUse::units).units; };
  if (may_grow && minutes.size() >= kMinutesToGrow) {
    const auto recent = last(kMinutesToGrow);
    if (std::ranges::all_of(recent, [&](const MinuteUse& use) { return use.units > policy.target * a_percent; }))
      return WantedCapacity{capacity_for(most(recent), policy.target), "consumed capacity was above the target for 2 minutes"};
  }
  if (may_shrink && minutes.size() >= kMinutesToShrink) {
    const auto recent = last(kMinutesToShrink);
    const double low = std::max(policy.target - kPointsToShrink, policy.target / 2);
    if (std::ranges::all_of(recent, [&](const MinuteUse& use) { return use.whole && use.units < low * a_percent; }))
      return WantedCapacity{capacity_for(most(recent), policy.target), "consumed capacity was below the target for 15 minutes"};
  }
  return std::nullopt;
}

// What has come due since it ran.
bool is_due(const api::ScheduledAction& action, model::Stamp now) {
  const auto schedule = api::Schedule::parse(action.schedule);
  const auto zone = action.zone.empty() ? api::TimeZone() : api::TimeZone::find(action.zone);
  if (!schedule || !zone || (action.end && now.seconds() > *action.end)) return false;
  // If the clock was set back since, a rate starts again at once. Other schedules go on from the last plan, a minute ago.
  const int64_t resumed = action.schedule.starts_with("rate(") ? 0 : now.seconds() - kResumedScheduleSeconds;
  const int64_t ran = model::is_future(action.ran, now) ? resumed : action.ran.seconds();
  const int64_t first = std::max(ran + 1, action.start.value_or(0));
  return schedule->is_due(first - 1, now.seconds(), *zone);
}

}  // namespace

std::optional<WantedCapacity> wanted_capacity(const api::ScalableTarget& target, uint64_t provisioned,
                                              const std::vector<MinuteUse>& minutes, model::Stamp now) {
  if (!target.policy && target.scheduled.empty()) return std::nullopt;
  if (provisioned < target.min) {
    if (target.out_suspended) return std::nullopt;
    return WantedCapacity{target.min, "minimum capacity was set to " + std::to_string(target.min)};
  }
  if (provisioned > target.max) {
    if (target.in_suspended) return std::nullopt;
    return WantedCapacity{target.max, "maximum capacity was set to " + std::to_string(target.max)};
  }
  if (!target.policy) return std::nullopt;
  const api::ScalingPolicy& policy = *target.policy;
  const bool may_grow = !target.out_suspended && has_cooled(target.grown, policy.out_cooldown.value_or(0), now);
  // A day has few decreases: a slope takes one for its minutes, not one for each of them.
  const int64_t in_cooldown = std::max(policy.in_cooldown.value_or(0), static_cast<int64_t>(60 * kMinutesToShrink));
  const bool may_shrink =
      !target.in_suspended && !policy.disables_in.value_or(false) && has_cooled(target.shrunk, in_cooldown, now);
  auto wanted = tracked(target, provisioned, minutes, may_grow, may_shrink);
  if (!wanted) return std::nullopt;
  wanted->units = std::clamp(wanted->units, target.min, target.max);
  if (wanted->units == provisioned) return std::nullopt;
  wanted->cause += ", by policy " + policy.name;
  return wanted;
}

std::vector<api::ScalingStep> plan_scaling(const ClusterState& state, const CapacityLedger& ledger, model::Stamp now) {
  std::vector<api::ScalingStep> steps;
  state.documents.list(model::DocumentKind::kScalableTarget, {}, [&](const std::string& name, const std::string& document) {
    const auto target = api::decode_scalable_target(name, document);
    if (!target) return true;
    for (const api::ScheduledAction& action : target->scheduled) {
      if (!target->scheduled_suspended && is_due(action, now)) steps.push_back({name, 0, {}, action.name});
    }
    const api::ScaledCapacity capacity = target->capacity();
    const model::Table* table = state.find(capacity.table);
    if (table == nullptr || table->hidden() || table->billing_mode != model::BillingMode::kProvisioned) return true;
    const model::Throughput* throughput = capacity.find(*table);
    if (throughput == nullptr || table->status != model::TableStatus::kActive) return true;
    const model::GlobalIndex* index = table->find_secondary(capacity.index);
    std::vector<MinuteUse> minutes = ledger.minutes({table->id, index ? index->number : uint16_t{0}}, capacity.writes);
    // Before that nobody counted.
    const auto unless_future = [now](model::Stamp stamp) { return model::is_future(stamp, now) ? model::Stamp{} : stamp; };
    const model::Stamp since = std::max(unless_future(target->created), unless_future(table->created));
    const uint64_t known = now.micros > since.micros ? (now.micros - since.micros) / kMicrosAMinute : 0;
    if (minutes.size() > known) minutes.erase(minutes.begin(), minutes.end() - static_cast<std::ptrdiff_t>(known));
    if (auto wanted = wanted_capacity(*target, capacity.units(*throughput), minutes, now))
      steps.push_back({name, wanted->units, std::move(wanted->cause)});
    return true;
  });
  return steps;
}

}  // namespace stator::cluster
