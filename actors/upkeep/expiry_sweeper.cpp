// Sweeping what has expired.
#include "actors/upkeep/expiry_sweeper.h"

#include <algorithm>
#include <string>
#include <vector>

#include "actors/runtime/clock.h"
#include "actors/runtime/gather.h"
#include "actors/upkeep/upkeep_scan.h"
#include "api/internal/expire_item.h"
#include "cluster/replica/disk_room.h"
#include "model/expiry.h"

namespace stator::actors {
namespace {

struct ExpiredItems {
  cluster::SweepPlan plan;  // for the next sweep
  UpkeepTime next_sweep = kDueNow;
  std::vector<std::shared_ptr<api::ExpireItemRequest>> requests = {};
  bool from_oldest = false;  // otherwise it has not seen the items whose deletion was refused
};

std::optional<ExpiredItems> find_expired_items(const LedPartition& partition, cluster::SweepPlan plan) {
  const UpkeepServices& services = partition.services;
  const model::Table& table = *partition.table;
  // In a global table neither an item nor a tombstone is due before the floor has passed it. A floor that is ahead of the clock
  // makes nothing due earlier.
  const uint64_t clock = wall_clock_micros();
  const uint64_t now = (table.global() ? std::min(partition.floor.micros, clock) : clock) / 1'000'000;
  // What expired longer ago than the rule allows is not even looked at.
  const uint64_t oldest = table.index_of || now < model::kExpiredSecondsMax ? 0 : now - model::kExpiredSecondsMax + 1;
  const auto state = services.items.partition_state(partition.id);
  if (!state.ok()) return std::nullopt;
  if (!services.trusts_clock()) return ExpiredItems{std::move(plan), UpkeepClock::now() + services.sweep_interval};
  if (!table.index_of && services.holds_expiry && services.holds_expiry(table.name))
    return ExpiredItems{std::move(plan), UpkeepClock::now() + services.sweep_interval / 4};

  ExpiredItems found{std::move(plan)};
  const auto look = found.plan.begin(model::encode_expiry_key(static_cast<uint32_t>(oldest), {}), steady_micros());
  found.from_oldest = look.from_oldest;
  const std::string end = model::encode_expiry_key(static_cast<uint32_t>(now + 1), {});
  auto rows = services.items.scan(partition.space, model::RowKind::kTtl, {look.from, end});
  for (; rows.valid() && found.requests.size() < look.rows_max; rows.next_for({&state->applied.range, 1})) {
    auto expiry = model::decode_expiry_key(rows.key());
    if (!expiry || !state->applied.range.contains(expiry->item_key)) continue;  // the other half of a split sweeps its own
    auto request = std::make_shared<api::ExpireItemRequest>();
    request->operation = &api::kExpireItem;
    request->table_name = request->table_given = table.name;
    request->key = expiry->item_key;
    request->expiry = rows.key();
    request->seconds = expiry->seconds;
    found.requests.push_back(std::move(request));
  }
  if (!is_usable_for_upkeep(rows, services.items)) return std::nullopt;
  const bool all = !rows.valid();
  const std::chrono::microseconds pause(found.plan.end(look, all ? end : std::string(rows.key()), all, steady_micros()));
  if (all) found.next_sweep = UpkeepClock::now() + std::max<UpkeepClock::duration>(services.sweep_interval, pause);
  return found;
}

}  // namespace

UpkeepTime ExpirySweeper::due() const {
  const model::Table& table = *partition_.table;
  return table.index_of || table.replication || (table.time_to_live.enabled && !table.restore) ? next_sweep_ : kNeverDue;
}

void ExpirySweeper::update_wait() {
  if (!partition_.serving || due() == kNeverDue) wait_.end();
}

bool ExpirySweeper::note_outcome(const std::vector<std::optional<api::Error>>& errors) {
  const auto lacks_room = [](const auto& error) { return error && cluster::is_lack_of_room(*error); };
  if (std::ranges::all_of(errors, lacks_room)) {
    wait_.begin("the deletion of expired items " + place_name(), "room: " + errors.front()->message);
  } else {
    wait_.end();
  }
  return std::ranges::none_of(errors, [](const auto& error) { return error.has_value(); });
}

void ExpirySweeper::sweep(StepDone done) {
  on_reader(find_expired_items, plan_, [this, done = std::move(done)](std::optional<ExpiredItems> found) {
    if (!found) return done(false);
    plan_ = std::move(found->plan);
    next_sweep_ = found->next_sweep;
    if (found->requests.empty() && found->from_oldest) wait_.end();
    if (found->requests.empty()) return done(true);
    using Error = std::optional<api::Error>;
    const auto errors = std::make_shared<Gather<Error>>(
        found->requests.size(), leader_.bind([this, done](const std::vector<Error>& all) { done(note_outcome(all)); }));
    for (size_t slot = 0; const auto& request : found->requests) {
      WriteCall call;
      call.action = cluster::item_action(request, request->key);
      call.done = [errors, slot = slot++](const api::Result<api::Answer>& result) {
        errors->set(slot, result.ok() ? Error() : result.error());
      };
      partition_.mailbox->push(std::move(call));
    }
  });
}

}  // namespace stator::actors
