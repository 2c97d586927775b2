// Rounds over the expiry rows between the floor and the present.
#include "actors/upkeep/tombstone_counter.h"

#include "model/expiry.h"

namespace stator::actors {
namespace {

constexpr size_t kTombstonePieceRows = 4096;
constexpr std::chrono::seconds kTombstoneRoundPause{2};
// Tombstones of regions whose clocks are further ahead are counted late. Beyond it lie the rows of items that expire some day.
constexpr uint32_t kTombstoneSkewSeconds = 60;

std::optional<TombstoneRound> count_more_tombstones(const LedPartition& partition, TombstoneRound round) {
  auto rows = partition.services.items.scan(partition.space, model::RowKind::kTtl, round.rest, {.fill_cache = false});
  for (size_t read = 0; rows.valid() && read < kTombstonePieceRows; rows.next_for({&round.items, 1}), ++read) {
    const auto expiry = model::decode_expiry_key(rows.key());
    if (rows.value() == model::kTombstoneExpiry && expiry && round.items.contains(expiry->item_key)) ++round.counted;
  }
  if (!rows.status().ok()) return std::nullopt;
  round.rest = rows.valid() ? model::KeyRange{std::string(rows.key()), round.rest.to} : model::KeyRange{};
  return round;
}

}  // namespace

void TombstoneCounter::tick(model::Stamp floor, model::Stamp newest, const model::KeyRange& range) {
  if (UpkeepClock::now() < next_piece_) return;
  if (round_.rest.to.empty()) {
    round_.rest = {model::encode_expiry_key(static_cast<uint32_t>(floor.seconds()) + 1, {}),
                   model::encode_expiry_key(model::tombstone_seconds(std::max(floor, newest)) + kTombstoneSkewSeconds, {})};
    round_.counted = 0;
  }
  round_.items = range;
  next_piece_ = kNeverDue;
  on_reader(count_more_tombstones, round_, [this](const std::optional<TombstoneRound>& round) {
    round_ = round.value_or(TombstoneRound{});
    const bool ended = round_.rest.to.empty();
    if (round && ended) count_ = round_.counted;
    next_piece_ = ended ? UpkeepClock::now() + kTombstoneRoundPause : kDueNow;
  });
}

}  // namespace stator::actors
