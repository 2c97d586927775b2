// The leader's part in a split: it begins it.
#include "actors/upkeep/split_starter.h"

#include <string>

#include "cluster/items/build_place.h"
#include "storage/items/shared_space.h"

namespace stator::actors {
namespace {

// A build may get further before the split is logged. The new half then reads those items again, which changes nothing.
std::optional<cluster::Split> with_build_places(const LedPartition& partition, cluster::Split split) {
  const auto state = partition.services.items.partition_state(partition.id);
  if (!state.ok()) return std::nullopt;
  auto builds = partition.services.items.scan(partition.space, model::RowKind::kBuild, {});
  for (; builds.valid(); builds.next()) {
    const auto key = storage::own_key(*state, model::RowKind::kBuild, builds.key());
    if (!key) continue;
    if (auto place = cluster::build_place_from(std::string(builds.value()), split.at))
      split.rows.push_back({model::RowKind::kBuild, std::string(*key), std::move(place)});
  }
  if (!builds.status().ok()) return std::nullopt;
  return split;
}

}  // namespace

UpkeepTime SplitStarter::due() const {
  return desired_ && desired_->range_epoch == replica_.applied_state().range_epoch + 1 ? kDueNow : kNeverDue;
}

void SplitStarter::split(StepDone done) const {
  on_reader(with_build_places, *desired_,
            [this, read_for = desired_, done = std::move(done)](std::optional<cluster::Split> split) {
              if (!split) return done(false);
              if (!desired_ || *desired_ != *read_for) return done(true);
              write_change(std::move(*split), done);
            });
}

}  // namespace stator::actors
