// The stamp rule, and checkpoints as they are applied.
#include "cluster/regions/replicated_rows.h"

#include <algorithm>

#include "model/record_origin.h"

namespace stator::cluster {

// Above the stored version, so that a write beats what its client could see. Above the floor, so that it beats the
// tombstones that were collected, and other regions do not drop it. Above the promise, so that no floor passes it on its way.
model::WriteVersion ReplicatedRows::version_of_write(const model::Replication& replication, const api::StoredItem* stored,
                                                     model::Stamp entry) const {
  const model::Stamp replaced = std::max({floor(), checkpoint_.promise, stored ? stored->stamp : model::Stamp{}});
  const model::Stamp time = checkpoint_.promise == model::Stamp{} ? entry : std::min(entry, clock_);
  return {std::max(time, model::Stamp{replaced.micros + 1}), replication.self};
}

model::WriteVersion ReplicatedRows::version_of_expiry(const model::Replication& replication,
                                                      const api::StoredItem* stored) const {
  return version_of_write(replication, stored, model::Stamp{});
}

bool ReplicatedRows::may_log(const model::Table& table, const std::vector<model::RowWrite>& rows) {
  return std::ranges::all_of(rows, [&](const model::RowWrite& row) {
    if (row.kind != model::RowKind::kCheckpoint) return true;
    const auto checkpoint = row.value ? decode_checkpoint(*row.value) : std::nullopt;
    return checkpoint && table.replication && checkpoint->epoch == table.replication->epoch;
  });
}

bool ReplicatedRows::apply_checkpoint(model::RowWrite& row) {
  auto checkpoint = row.value ? decode_checkpoint(*row.value) : std::nullopt;
  if (!checkpoint) return false;
  const Floor logged = checkpoint->floor;
  checkpoint->floor.raise(checkpoint_.floor);
  const bool lowers_promise = checkpoint->promise != model::Stamp{} && checkpoint->promise < checkpoint_.promise;
  if (lowers_promise) {
    checkpoint->promise = checkpoint_.promise;
    checkpoint->received = false;
  }
  checkpoint_ = std::move(*checkpoint);
  if (checkpoint_.floor != logged || lowers_promise) row = checkpoint_row(checkpoint_);
  return true;
}

bool ReplicatedRows::apply_writes(const model::Replication& replication, const WriteBodyView& write, raft::Index index) {
  const auto own = std::ranges::count_if(write.operations, [&](const WriteOperationView& operation) {
    return model::record_origin(operation.record) == replication.self;
  });
  if (own == 0) return false;
  writes_ += static_cast<uint64_t>(own);
  newest_write_ = index;
  return true;
}

void ReplicatedRows::add_rows_of_new_half(std::vector<model::RowWrite>& rows) const {
  if (checkpoint_.floor == Floor{} && checkpoint_.promise == model::Stamp{}) return;
  rows.push_back(checkpoint_row({checkpoint_.epoch, checkpoint_.floor, {}, {}, checkpoint_.promise}));
}

}  // namespace stator::cluster
