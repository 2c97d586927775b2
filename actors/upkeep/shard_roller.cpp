// When a shard of a stream ends.
#include "actors/upkeep/shard_roller.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "actors/runtime/clock.h"
#include "cluster/log/log_entry.h"
#include "storage/items/change_log.h"

namespace stator::actors {
namespace {

// The clock may jump and an operator may discard records, so a shard that has some is looked at again and again.
constexpr uint64_t kShardLookMicrosMax = 5'000'000;

std::optional<ShardAge> read_shard_age(const LedPartition& partition, ShardAge age) {
  const storage::ChangeLog& changes = *partition.services.changes;
  const auto state = partition.services.items.partition_state(partition.id);
  if (!state.ok()) return std::nullopt;
  const storage::ChangesId id = storage::changes_of(*state);
  age.seen_through = state->applied.index;
  if (age.first_record == model::Stamp{}) {
    // If the entry is damaged, the shard's beginning stands in for it.
    const auto entries = changes.read(id, age.first, 1);
    if (!entries.ok()) age.first_record = model::Stamp{age.number * 1000};
    if (entries.ok() && !entries->empty()) age.first_record = cluster::place_of(*entries->front()).stamp;
  }
  age.lacks_records = changes.complete_from(id) > model::StreamPlace{age.first, 0};
  return age;
}

}  // namespace

void ShardRoller::observe() {
  const model::StreamShard* shard = machine().shards().open();
  if (shard == nullptr) return;
  const bool is_new = shard->number != age_.number;
  if (is_new) age_ = {shard->number, shard->first};
  if (std::exchange(newest_change_, machine().newest_change()) != machine().newest_change() || is_new)
    changed_at_ = partition_.applied;
}

UpkeepTime ShardRoller::due() const {
  if (machine().shards().open() == nullptr || services_.changes == nullptr || changed_at_ < age_.first) return kNeverDue;
  const bool is_empty = age_.first_record == model::Stamp{} && !age_.lacks_records && age_.seen_through >= changed_at_;
  return is_empty ? kNeverDue : next_look_;
}

void ShardRoller::roll(StepDone done) {
  const uint64_t span = services_.stream_retention_micros / kShardsOfRetention;
  next_look_ = UpkeepClock::now() + std::chrono::microseconds(std::min(span / 4, kShardLookMicrosMax));
  on_reader(read_shard_age, age_, [this, span, done = std::move(done)](std::optional<ShardAge> age) {
    if (!age || age->number != age_.number) return done(true);  // the next look follows soon
    age_ = *age;
    const uint64_t now = wall_clock_micros();
    const bool is_old = age_.first_record != model::Stamp{} && age_.first_record.micros + span <= now;
    if ((!is_old && !age_.lacks_records) || !services_.trusts_clock() || services_.keeps_stream_records()) return done(true);
    const model::Stamp horizon{now - std::min(now, services_.stream_retention_micros)};
    write_change(cluster::ShardRoll{machine().shards().forgettable_before(horizon)}, done);
  });
}

}  // namespace stator::actors
