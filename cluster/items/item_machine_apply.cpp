// What committed entries do to a partition's rows, on every replica; and what a replica knows from a restart or a snapshot on.
#include "cluster/items/item_machine.h"
#include "cluster/log/split.h"
#include "model/assert.h"
#include "model/index.h"
#include "model/table_record.h"

namespace stator::cluster {
namespace {

void add_refusals(WriteBodyView& write, std::vector<AppliedRequest>& requests) {
  for (Refusal& refusal : write.refusals) requests.push_back({refusal.request_id, api::Failure(std::move(refusal.error))});
}

}  // namespace

model::Result<std::vector<AppliedRequest>, LogEntryError> ItemMachine::apply(const LogHeader& header, std::string_view body,
                                                                             ApplyResult& result) {
  std::vector<AppliedRequest> requests;
  recent_marks_.entry(header.index);
  switch (header.kind) {
    case LogKind::kWrite: {
      auto write = decode_write_body(body);
      if (!write.ok()) return model::Failure(write.error());
      result.rows.reserve(write->operations.size() + write->rows.size());
      for (WriteOperationView& operation : write->operations) {
        RowWrite row{model::RowKind::kItem, std::string(operation.key), std::nullopt};
        if (!operation.record.empty()) row.value.emplace(operation.record);
        result.rows.push_back(std::move(row));
        result.count_delta += operation.count_delta;
        result.bytes_delta += operation.bytes_delta;
        if (operation.request_id) requests.push_back({*operation.request_id, api::Answer(std::move(*operation.outcome))});
      }
      if (auto applied = apply_rows(header, *write, result); !applied.ok()) return model::Failure(applied.error());
      add_refusals(*write, requests);
      if (table_ && table_->archived && !write->operations.empty()) result.kept = true;
      const bool has_lanes = table_ && table_->global() && !table_->strong();
      if (has_lanes && replicated_.apply_writes(*table_->replication, *write, header.index)) result.kept = true;
      return requests;
    }
    case LogKind::kSchema: {
      auto table = decode_schema_body(body);
      if (!table.ok()) return model::Failure(table.error());
      result.rows.push_back({model::RowKind::kSchema, {}, model::encode_table_record(*table)});
      table_ = std::move(*table);
      shards_.table_changed(*table_, header, result.rows);
      return requests;
    }
    case LogKind::kSplit: {
      const auto split = decode_split_body(body);
      if (!split.ok()) return model::Failure(split.error());
      shards_.split(split->right, header, result.rows);
      locks_.cut(split->at);  // the new half reads its own when it opens
      lock_waits_.release_from(split->at);
      return requests;
    }
    case LogKind::kRoll: {
      const auto roll = decode_roll_body(body);
      if (!roll.ok()) return model::Failure(roll.error());
      shards_.roll(roll->forget, header, result.rows);
      return requests;
    }
    case LogKind::kNoop:
    case LogKind::kMembership:
    case LogKind::kCounts:
      return requests;
    case LogKind::kMetadata:
      break;
  }
  return model::Failure(LogEntryError::kMalformed);
}

// Rows beside the items. What streams show stays in the entry, which is kept as it is.
model::Result<void, LogEntryError> ItemMachine::apply_rows(const LogHeader& header, WriteBodyView& write, ApplyResult& result) {
  for (RowWrite& row : write.rows) {
    if (row.kind == model::RowKind::kStream) {
      result.kept = true;
      newest_change_ = header.stamp;
      ++changes_shown_;
      continue;
    }
    if (row.kind == model::RowKind::kDirty && row.value) {
      ++result.marks;
      recent_marks_.add(row.key, *row.value);
    }
    if (row.kind == model::RowKind::kLock && !locks_.apply(row, header.index)) return model::Failure(LogEntryError::kMalformed);
    if (row.kind == model::RowKind::kCheckpoint && !replicated_.apply_checkpoint(row))
      return model::Failure(LogEntryError::kMalformed);
    if (row.kind == model::RowKind::kTransaction) ++records_;
    if (row.kind == model::RowKind::kReceipt) receipt_.apply(row.value);
    if (row.kind == model::RowKind::kLocalIndex && (row.count_delta != 0 || row.bytes_delta != 0)) {
      const auto number = model::local_index_number(row.key);
      if (!number) return model::Failure(LogEntryError::kMalformed);
      model::add_counts(result.local_deltas, *number, row.count_delta, row.bytes_delta);
    }
    result.rows.push_back(std::move(row));
  }
  return {};
}

model::Result<std::vector<AppliedRequest>, LogEntryError> ItemMachine::recall(const LogHeader& header,
                                                                              std::string_view body) const {
  std::vector<AppliedRequest> requests;
  if (header.kind != LogKind::kWrite) return requests;
  auto write = decode_write_body(body);
  if (!write.ok()) return model::Failure(write.error());
  for (WriteOperationView& operation : write->operations) {
    if (operation.request_id) requests.push_back({*operation.request_id, api::Answer(std::move(*operation.outcome))});
  }
  add_refusals(*write, requests);
  return requests;
}

void ItemMachine::applied(raft::Index index) {
  overlay_.applied(index);
  collections_.applied(index);
}

std::vector<RowWrite> ItemMachine::rows_of_new_half() const {
  if (!table_) return {};
  std::vector<RowWrite> rows = shards_.rows_of_new_half();
  rows.push_back({model::RowKind::kSchema, {}, model::encode_table_record(*table_)});
  replicated_.add_rows_of_new_half(rows);
  if (receipt_.applied()) rows.push_back({model::RowKind::kReceipt, {}, receipt_.applied()});
  return rows;
}

model::Result<StateMachine::Install, LogEntryError> ItemMachine::prepare_install(const std::vector<StoredRow>& rows) {
  std::optional<model::Table> table;
  StreamShards shards;
  auto locks = std::make_shared<Locks>();
  ReplicatedRows replicated;
  ReceiptRow::Value receipt;
  for (const StoredRow& row : rows) {
    if (row.kind == model::RowKind::kReceipt) receipt = row.value;
    if (row.kind == model::RowKind::kCheckpoint) {
      RowWrite checkpoint{row.kind, row.key, row.value};
      if (!replicated.apply_checkpoint(checkpoint)) return model::Failure(LogEntryError::kMalformed);
    }
    if (row.kind == model::RowKind::kShard && !shards.restore(row.key, row.value))
      return model::Failure(LogEntryError::kMalformed);
    if (row.kind == model::RowKind::kLock && !locks->apply({row.kind, row.key, row.value}, 0))
      return model::Failure(LogEntryError::kMalformed);
    if (row.kind != model::RowKind::kSchema) continue;
    auto decoded = model::decode_table_record(row.value);
    if (!decoded.ok()) return model::Failure(LogEntryError::kMalformed);
    table = std::move(*decoded);
  }
  return Install([this, table = std::move(table), shards = std::move(shards), locks = std::move(locks), replicated, receipt] {
    STATOR_ASSERT(overlay_.size() == 0 && collections_.size() == 0 && taken_.empty() && taken_rows_.empty(),
                  "followers install snapshots, and evaluate nothing");
    table_ = table;
    shards_ = shards;
    locks_ = std::move(*locks);
    replicated_ = replicated;
    receipt_.apply(receipt);
  });
}

}  // namespace stator::cluster
