// The rows are read, not counted: counts are approximate after a split, and the journal's stamps must exceed the tombstones'.
#include "actors/upkeep/empty_check.h"

#include <algorithm>

#include "model/item_record.h"
#include "storage/items/record_iterator.h"

namespace stator::actors {
namespace {

constexpr size_t kEmptyCheckPieceRows = 16'384;

std::optional<EmptyCheckProgress> look_for_items(const LedPartition& partition, EmptyCheckProgress progress) {
  cluster::LaneSummary& summary = progress.report.summary;
  const model::KeyRange rest{progress.next_key, progress.report.range.to};
  storage::RecordIterator rows(partition.services.items, partition.space, rest);
  for (size_t read = 0; rows.valid() && read < kEmptyCheckPieceRows && !summary.has_items; rows.next(), ++read) {
    const auto header = model::decode_item_record_header(rows.key(), rows.value());
    summary.has_items = !header.ok() || header->kind == model::RecordKind::kItem;
    if (header.ok()) summary.floor = std::max(summary.floor, header->stamp);
  }
  // The iterator skips a damaged block, so such a piece is read again instead of being taken for empty.
  const bool whole = rows.status().ok();
  summary.drained = !summary.has_items && !rows.valid() && whole;
  if (rows.valid() && whole) progress.next_key = rows.key();
  return progress;
}

}  // namespace

bool EmptyCheck::is_needed(const model::Table& table) {
  return table.strong() && table.replication->phase == model::JournalPhase::kPreparing && !table.replication->filling;
}

EmptyCheck::EmptyCheck(const LedPartition& partition, const cluster::Replica& replica)
    : UpkeepTask(partition, replica), range_epoch_(replica.applied_state().range_epoch), captured_(replica.newest_evaluated()) {
  progress_.report.range = replica.applied_state().range;
  progress_.report.summary.epoch = partition.table->replication->epoch;
  progress_.next_key = progress_.report.range.from;
}

bool EmptyCheck::is_outdated() const {
  return range_epoch_ != replica_.applied_state().range_epoch ||
         progress_.report.summary.epoch != partition_.table->replication->epoch;
}

void EmptyCheck::advance() {
  if (!settled_ && partition_.applied >= captured_) {
    if (!unlocked_ && machine().locks().empty()) unlocked_ = replica_.newest_evaluated();
    settled_ = unlocked_ && partition_.applied >= *unlocked_;
    progress_.report.summary.floor = machine().replicated().checkpoint().floor.stamp;
  }
  if (!settled_ || reading_ || progress_.finished()) return;
  reading_ = true;
  on_reader(look_for_items, progress_, [this](std::optional<EmptyCheckProgress> progress) {
    reading_ = false;
    if (progress) progress_ = std::move(*progress);
  });
}

std::optional<cluster::PartitionReport> EmptyCheck::report() const {
  return progress_.finished() ? std::optional(progress_.report) : std::nullopt;
}

}  // namespace stator::actors
