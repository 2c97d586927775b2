// Consumption by the minute, and the changes that follow from it.
#include "actors/metadata/auto_scaler.h"

#include <spdlog/spdlog.h>

#include <set>
#include <utility>

#include "actors/runtime/clock.h"
#include "cluster/capacity/scaling_plan.h"

namespace stator::actors {
namespace {

constexpr std::chrono::minutes kScalingPeriod{1};
constexpr std::chrono::seconds kScalingTimeout{5};

}  // namespace

void AutoScaler::step(const JobStep& step) {
  const auto state = context_.state();
  if (!state) return;
  if (std::exchange(targets_changed_, false)) watch_targets(*state);
  if (!unreadable_.empty()) step.fail(unreadable_);
  if (!context_.leads_metadata()) {
    ledger_.reset();
    planned_.reset();
    return;
  }
  const JobTime now = step.started();
  if (!ledger_) {
    ledger_.emplace();
    minute_began_ = now;
  }
  ledger_->receive({}, meter_.uses());
  const bool minute_is_over = now >= minute_began_ + kScalingPeriod;
  if (minute_is_over) {
    ledger_->end_minute(std::chrono::duration<double>(now - minute_began_).count());
    minute_began_ = now;
  }
  // Bounds and policies are documents.
  const bool changed = !planned_ || planned_->documents != state->documents;
  planned_ = state;
  if (!minute_is_over && !changed) return;
  const std::vector<api::ScalingStep> changes = cluster::plan_scaling(*state, *ledger_, model::Stamp{wall_clock_micros()});
  step.set_progress(0, changes.size());
  for (const api::ScalingStep& change : changes) scale(change, step);
}

void AutoScaler::add_report(model::NodeId from, const std::optional<cluster::CapacityUses>& uses) {
  if (ledger_) ledger_->receive(from, uses);
}

void AutoScaler::watch_targets(const cluster::ClusterState& state) {
  std::set<model::TableId> tables;
  const std::string logged = std::exchange(unreadable_, {});
  state.documents.list(model::DocumentKind::kScalableTarget, {}, [&](const std::string& name, const std::string& document) {
    const auto capacity = api::scaled_capacity(name);
    const model::Table* table = capacity ? state.find(capacity->table) : nullptr;
    if (table != nullptr && !table->hidden()) tables.insert(table->id);
    if (unreadable_.empty() && !api::decode_scalable_target(name, document))
      unreadable_ = "the scalable target " + name + " cannot be read, so it is skipped";
    return true;
  });
  if (!unreadable_.empty() && unreadable_ != logged) spdlog::error("{}", unreadable_);
  meter_.watch(tables);
}

void AutoScaler::scale(const api::ScalingStep& change, const JobStep& step) {
  context_.call(api::scale_capacity_call(change), JobClock::now() + kScalingTimeout,
                [change, step](const api::Result<api::Answer>& result) {
                  if (!result.ok()) {
                    spdlog::debug("scaling {} is tried again: {}", change.target, result.error().message);
                    return step.fail(change.target + ": " + result.error().message);
                  }
                  step.add_progress(1);
                  if (change.action.empty()) {
                    spdlog::info("scaled target=\"{}\" units={} cause=\"{}\"", change.target, change.units, change.cause);
                  } else {
                    spdlog::info("scheduled action target=\"{}\" name=\"{}\"", change.target, change.action);
                  }
                });
}

}  // namespace stator::actors
