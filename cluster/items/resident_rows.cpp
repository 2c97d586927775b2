// What committed entries do to a partition's rows on every replica, and what a replica reads after a restart or from a snapshot.
#include "cluster/items/resident_rows.h"

#include "model/index.h"
#include "model/table_record.h"

namespace stator::cluster {

std::vector<model::RowKind> ResidentRows::kinds() {
  using Kind = model::RowKind;
  return {Kind::kLock, Kind::kSchema, Kind::kShard, Kind::kCheckpoint, Kind::kReceipt};
}

bool ResidentRows::restore(const StoredRow& row) {
  switch (row.kind) {
    case model::RowKind::kLock:
      return locks_.apply({row.kind, row.key, row.value}, 0);
    case model::RowKind::kSchema: {
      auto decoded = model::decode_table_record(row.value);
      if (!decoded.ok()) return false;
      table_ = std::move(*decoded);
      return true;
    }
    case model::RowKind::kShard:
      return shards_.restore(row.key, row.value);
    case model::RowKind::kCheckpoint: {
      RowWrite checkpoint{row.kind, row.key, row.value};
      return replicated_.apply_checkpoint(checkpoint);
    }
    case model::RowKind::kReceipt:
      receipt_.apply(ReceiptRow::Value(row.value));  // damage to it fails only bulk puts
      return true;
    default:
      return true;
  }
}

std::vector<RowWrite> ResidentRows::rows_of_new_half() const {
  if (!table_) return {};
  std::vector<RowWrite> rows = shards_.rows_of_new_half();
  rows.push_back({model::RowKind::kSchema, {}, model::encode_table_record(*table_)});
  replicated_.add_rows_of_new_half(rows);
  if (receipt_.applied()) rows.push_back({model::RowKind::kReceipt, {}, receipt_.applied()});
  return rows;
}

bool ResidentRows::apply_write(const LogHeader& header, WriteBodyView& write, ApplyResult& result, AppliedActivity& activity) {
  result.rows.reserve(write.operations.size() + write.rows.size());
  for (const WriteOperationView& operation : write.operations) {
    add_rows_of(operation, result.rows);
    result.count_delta += operation.count_delta;
    result.bytes_delta += operation.bytes_delta;
    if (operation.count_delta > 0) ++activity.added.items;
    if (operation.bytes_delta > 0) activity.added.bytes += static_cast<uint64_t>(operation.bytes_delta);
  }
  for (RowWrite& row : write.rows) {
    if (!apply_row(header, row, result, activity)) return false;
  }
  if (table_ && table_->archived && !write.operations.empty()) result.kept = true;
  const bool has_lanes = table_ && table_->global() && !table_->strong();
  if (has_lanes && replicated_.apply_writes(*table_->replication, write, header.index)) result.kept = true;
  return true;
}

bool ResidentRows::apply_row(const LogHeader& header, RowWrite& row, ApplyResult& result, AppliedActivity& activity) {
  if (row.kind == model::RowKind::kStream) {  // it stays in the entry, which the change log keeps
    result.kept = true;
    activity.newest_change = header.stamp;
    ++activity.stream_records;
    return true;
  }
  if (row.kind == model::RowKind::kDirty && row.value) {
    ++result.marks;
    activity.marks.add(row.key, *row.value);
  }
  if (row.kind == model::RowKind::kLock && !locks_.apply(row, header.index)) return false;
  if (row.kind == model::RowKind::kCheckpoint && !replicated_.apply_checkpoint(row)) return false;
  if (row.kind == model::RowKind::kTransaction) ++activity.transaction_records;
  if (row.kind == model::RowKind::kReceipt) receipt_.apply(row.value);
  if (row.kind == model::RowKind::kLocalIndex && (row.count_delta != 0 || row.bytes_delta != 0)) {
    const auto number = model::local_index_number(row.key);
    if (!number) return false;
    model::add_counts(result.local_deltas, *number, row.count_delta, row.bytes_delta);
  }
  result.rows.push_back(std::move(row));
  return true;
}

void ResidentRows::apply_schema(const LogHeader& header, model::Table table, ApplyResult& result) {
  result.rows.push_back({model::RowKind::kSchema, {}, model::encode_table_record(table)});
  table_ = std::move(table);
  shards_.table_changed(*table_, header, result.rows);
}

void ResidentRows::apply_split(const LogHeader& header, const Split& split, ApplyResult& result) {
  shards_.split(split.right, header, result.rows);
  locks_.cut(split.at, header.index);  // the new half reads its own when it opens
}

void ResidentRows::apply_roll(const LogHeader& header, const ShardRoll& roll, ApplyResult& result) {
  shards_.roll(roll.forget, header, result.rows);
}

void ResidentRows::propose(const RowWrite& row, raft::Index index) {
  if (row.kind == model::RowKind::kLock) locks_.propose(row, index);
  if (row.kind == model::RowKind::kReceipt) receipt_.propose(row.value, index);
}

void ResidentRows::step_down() {
  locks_.step_down();
  receipt_.step_down();
}

}  // namespace stator::cluster
