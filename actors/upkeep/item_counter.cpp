// Counting what a partition holds.
#include "actors/upkeep/item_counter.h"

#include <spdlog/spdlog.h>

#include "model/index.h"
#include "model/index_counts.h"
#include "model/item_record.h"

namespace stator::actors {

// Writes go on during a recount, so it reads a snapshot. The error of the counts at that moment is also their error now.
struct Recount {
  storage::Snapshot snapshot;
  storage::PartitionState state;
  model::RowKind kind = model::RowKind::kItem;
  std::string cursor;  // the next row of that kind
  uint64_t items = 0;
  uint64_t bytes = 0;
  std::vector<model::IndexCounts> local_indexes;
  os::WorkUnits step_units_max = 0;
  os::WorkUnits step_units = 0;
};

namespace {

// True: nothing is left to count.
storage::Result<bool> count_more_rows(const storage::ItemStore& items, Recount& counted) {
  storage::ScanOptions options;
  options.fill_cache = false;
  while (counted.step_units < counted.step_units_max) {
    const model::KeyRange rest{counted.cursor, counted.state.applied.range.to};
    auto rows = items.scan(counted.state.space, counted.kind, rest, options, &counted.snapshot);
    for (; rows.valid() && counted.step_units < counted.step_units_max; rows.next()) {
      counted.step_units += os::units_to_read(1, rows.value().size());
      counted.cursor = std::string(rows.key()) + '\0';
      const auto header = model::decode_item_record_header(rows.key(), rows.value());
      const auto number = model::local_index_number(rows.key());
      if (!header.ok() || (counted.kind == model::RowKind::kLocalIndex && !number)) {
        return model::Failure(storage::Error{storage::ErrorCode::kCorruption, "a row is damaged in items/", {}});
      }
      if (header->kind != model::RecordKind::kItem) continue;
      if (counted.kind == model::RowKind::kLocalIndex) {
        model::add_counts(counted.local_indexes, *number, 1, header->item_bytes);
        continue;
      }
      ++counted.items;
      counted.bytes += header->item_bytes;
    }
    if (auto status = rows.status(); !status.ok()) return model::Failure(status.error());
    if (rows.valid()) return false;
    if (counted.kind == model::RowKind::kLocalIndex) return true;
    counted.kind = model::RowKind::kLocalIndex;
    counted.cursor = counted.state.applied.range.from;
  }
  return false;
}

// Returns whether the recount is complete. After an error it begins again.
std::optional<bool> continue_recount(const LedPartition& partition, const std::shared_ptr<Recount>& counted) {
  const storage::ItemStore& items = partition.services.items;
  if (!counted->snapshot) {
    storage::Snapshot snapshot = items.snapshot();
    auto state = items.partition_state(partition.id, &snapshot);
    if (!state.ok()) return std::nullopt;
    snapshot.keep_for("the recount of partition " + std::to_string(partition.id.value), state->space, state->applied.range);
    counted->snapshot = std::move(snapshot);
    counted->state = std::move(*state);
    counted->cursor = counted->state.applied.range.from;
  }
  const auto complete = count_more_rows(items, *counted);
  if (complete.ok()) return *complete;
  spdlog::warn("cannot count the items of partition {}: {}", partition.id.value, complete.error().text());
  *counted = {};
  return std::nullopt;
}

cluster::CountFix correction_of(const Recount& counted) {
  cluster::CountFix fix;
  fix.items = static_cast<int64_t>(counted.items - counted.state.applied.items);
  fix.bytes = static_cast<int64_t>(counted.bytes - counted.state.applied.bytes);
  fix.local_indexes = counted.local_indexes;
  for (const model::IndexCounts& said : counted.state.applied.local_indexes) {
    model::add_counts(fix.local_indexes, said.number, -static_cast<int64_t>(said.counts.items),
                      -static_cast<int64_t>(said.counts.bytes));
  }
  fix.range_epoch = counted.state.applied.range_epoch;
  return fix;
}

}  // namespace

void ItemCounter::observe() {
  if (!is_needed()) recount_.reset();
}

void ItemCounter::count(StepDone done) {
  if (!recount_) recount_ = std::make_shared<Recount>();
  recount_->step_units_max = pacer_.piece();
  recount_->step_units = 0;
  on_reader(continue_recount, recount_, [this, done = std::move(done)](std::optional<bool> complete) {
    if (recount_) pacer_.spend(recount_->step_units);
    if (!recount_ || !complete.value_or(false)) return done(complete.has_value());
    write_change(correction_of(*std::exchange(recount_, nullptr)), [id = partition_.id, done](bool written) {
      if (written) spdlog::info("partition {}: recounted its items", id.value);
      done(written);
    });
  });
}

}  // namespace stator::actors
