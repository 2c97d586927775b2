// Compares the lost ranges with the keys that each replica may have.
#include "storage/table_repair.h"

#include <algorithm>
#include <string>
#include <utility>

#include "model/row_range.h"

namespace stator::storage {

// Rows that do not begin with an item's key count for all replicas that share their space.
bool has_keys_in(const PartitionState& state, const LostRange& range, size_t stripe, size_t stripes) {
  return std::ranges::any_of(model::kRowKinds, [&](const model::RowKindTraits& traits) {
    const bool of_items = model::begins_with_item(traits.kind);
    const bool is_metadata = !state.partition;
    if (is_metadata ? of_items : traits.owner == model::RowOwner::kGroup0) return false;
    const model::KeyRange keys = of_items ? state.applied.range : model::KeyRange{};
    const std::string lower = row_key(state.space, traits.kind, keys.from);
    const std::string upper =
        keys.to.empty() ? model::prefix_end(kind_prefix(state.space, traits.kind)) : row_key(state.space, traits.kind, keys.to);
    const StripeRange used = stripes_of(lower, upper, stripes);
    // `upper` counts too, as it does when a scan is refused.
    return used.first <= stripe && stripe <= used.last && range.first <= upper && (range.last.empty() || lower <= range.last);
  });
}

Result<std::vector<ReplicaAddress>> replicas_with_lost_rows(Store& store) {
  std::vector<ReplicaAddress> replicas;
  const StripedEngine& engine = store.items().engine();
  std::vector<std::pair<size_t, LostRange>> ranges;
  for (const LostRange& range : store.lost_rows().ranges()) {
    for (size_t stripe = 0; stripe < engine.stripes(); ++stripe) {
      if (directory_of(range.file) == engine.stripe(stripe).path()) ranges.emplace_back(stripe, range);
    }
  }
  if (ranges.empty()) return replicas;
  const auto states = store.items().partition_states();
  if (!states) return Failure(states.error());
  for (const PartitionState& state : *states) {
    const auto is_hit = [&](const auto& lost) { return has_keys_in(state, lost.second, lost.first, engine.stripes()); };
    if (std::ranges::any_of(ranges, is_hit)) replicas.push_back({state.partition, state.replica});
  }
  return replicas;
}

Result<void> release_damaged_tables(Store& store) {
  // A bad block may have its stripe's newest write mark, and a start refuses an older one. Any write adds new marks.
  StripedEngine& engine = store.items().engine();
  StripedBatch nothing(engine.stripes());
  if (auto written = engine.write(nothing); !written) return written;
  if (auto synced = engine.sync(); !synced) return synced;
  return store.lost_rows().release_examined();
}

// Opening has made the states durable, and no replica runs yet.
Result<void> finish_table_repair(Store& store) {
  const auto replicas = replicas_with_lost_rows(store);
  if (!replicas) return Failure(replicas.error());
  if (replicas->empty()) {
    if (auto forgotten = store.lost_rows().forget_rewritten(); !forgotten) return forgotten;
  }
  store.lost_rows().report();
  return {};
}

}  // namespace stator::storage
