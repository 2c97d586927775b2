// Sweeping what has expired.
#include "actors/upkeep/expiry_sweeper.h"

#include <algorithm>
#include <string>
#include <vector>

#include "actors/runtime/clock.h"
#include "actors/runtime/countdown.h"
#include "actors/upkeep/upkeep_scan.h"
#include "api/internal/expire_item.h"
#include "model/expiry.h"

namespace stator::actors {

void ExpirySweeper::sweep(const LedPartition::State& view, StepDone done) {
  const UpkeepServices& services = partition_->services;
  // In a global table neither an item nor a tombstone is due before the floor has passed it. A floor that is ahead of the clock
  // makes nothing due earlier.
  const uint64_t clock = wall_clock_micros();
  const uint64_t now = (view.table->global() ? std::min(view.floor.micros, clock) : clock) / 1'000'000;
  // What expired longer ago than the rule allows is not even looked at.
  const uint64_t oldest = view.table->index_of || now < model::kExpiredSecondsMax ? 0 : now - model::kExpiredSecondsMax + 1;
  std::vector<std::shared_ptr<api::ExpireItemRequest>> due;
  const auto state = services.items.partition_state(partition_->id);
  if (!state.ok()) return done(false);
  bool all = true;
  std::chrono::microseconds pause{0};
  if (services.trusts_clock()) {
    const cluster::SweepPlan::Look look =
        sweep_plan_.begin(model::encode_expiry_key(static_cast<uint32_t>(oldest), {}), steady_micros());
    const std::string end = model::encode_expiry_key(static_cast<uint32_t>(now + 1), {});
    auto rows = services.items.scan(view.space, model::RowKind::kTtl, {look.from, end});
    for (; rows.valid() && due.size() < look.rows_max; rows.next()) {
      auto expiry = model::decode_expiry_key(rows.key());
      if (!expiry || !state->applied.range.contains(expiry->item_key)) continue;  // the other half of a split sweeps its own
      auto request = std::make_shared<api::ExpireItemRequest>();
      request->operation = &api::kExpireItem;
      request->table_name = request->table_given = view.table->name;
      request->key = expiry->item_key;
      request->expiry = rows.key();
      request->seconds = expiry->seconds;
      due.push_back(std::move(request));
    }
    if (!is_usable_for_upkeep(rows, services.items)) return done(false);
    all = !rows.valid();
    pause = std::chrono::microseconds(sweep_plan_.end(look, all ? end : std::string(rows.key()), all, steady_micros()));
  }
  if (all) next_sweep_ = Clock::now() + std::max<Clock::duration>(services.sweep_interval, pause);
  if (due.empty()) return done(true);
  auto countdown = std::make_shared<Countdown>(due.size(), std::move(done));
  for (auto& request : due) {
    WriteCall call;
    call.key = request->key;
    call.request = std::move(request);
    call.done = [countdown](const api::Result<api::Answer>& result) { countdown->one(result.ok()); };
    partition_->mailbox->push(std::move(call));
  }
}

}  // namespace stator::actors
