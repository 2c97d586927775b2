// Rounds over the expiry rows between the floor and the present.
#include "actors/upkeep/tombstone_counter.h"

#include "actors/runtime/clock.h"
#include "model/expiry.h"

namespace stator::actors {
namespace {

constexpr size_t kTombstonePieceRows = 4096;
constexpr uint64_t kTombstoneRoundPauseMicros = 2'000'000;
// Tombstones of regions whose clocks are further ahead are counted late. Beyond it lie the rows of items that expire some day.
constexpr uint32_t kTombstoneSkewSeconds = 60;

}  // namespace

void TombstoneCounter::tick(model::Stamp floor, model::Stamp newest, const model::KeyRange& range) {
  if (busy_.exchange(true)) return;
  if (rest_.to.empty() && steady_micros() >= next_round_micros_) {
    rest_ = {model::encode_expiry_key(static_cast<uint32_t>(floor.seconds()) + 1, {}),
             model::encode_expiry_key(model::tombstone_seconds(std::max(floor, newest)) + kTombstoneSkewSeconds, {})};
    counted_ = 0;
  }
  if (rest_.to.empty() ||
      !partition_->services.readers.try_submit([self = shared_from_this(), range] { self->read_piece(range); }))
    busy_ = false;
}

void TombstoneCounter::read_piece(const model::KeyRange& range) {
  storage::ScanOptions options;
  options.fill_cache = false;
  auto rows = partition_->services.items.scan(space_, model::RowKind::kTtl, rest_, options);
  for (size_t read = 0; rows.valid() && read < kTombstonePieceRows; rows.next(), ++read) {
    const auto expiry = model::decode_expiry_key(rows.key());
    if (rows.value() == model::kTombstoneExpiry && expiry && range.contains(expiry->item_key)) ++counted_;
  }
  if (rows.valid()) {
    rest_.from = rows.key();
  } else {
    if (rows.status().ok()) count_ = counted_;
    rest_ = {};
    next_round_micros_ = steady_micros() + kTombstoneRoundPauseMicros;
  }
  busy_ = false;
}

}  // namespace stator::actors
