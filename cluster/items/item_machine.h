// ItemMachine: the state machine of a table's partition: item operations evaluated over the overlay, log
// entries of write operations, rows of items/. Pure; belongs to one replica.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/items/collection_sizes.h"
#include "cluster/transactions/deletions.h"
#include "cluster/transactions/lock_waits.h"
#include "cluster/transactions/locks.h"
#include "cluster/log/log_entry.h"
#include "cluster/log/operation_size.h"
#include "cluster/items/overlay.h"
#include "cluster/items/receipt_row.h"
#include "cluster/items/recent_marks.h"
#include "cluster/log/state_machine.h"
#include "cluster/regions/replicated_rows.h"
#include "cluster/items/stream_shards.h"
#include "cluster/items/write_limits.h"
#include "model/key.h"
#include "model/limits.h"
#include "model/table.h"

namespace stator::cluster {

inline constexpr size_t kWriteBodyOperations = 256;
inline constexpr size_t kWriteBodyRows = 4096;

class ItemMachine final : public StateMachine {
 public:
  // `table` as the newest applied schema entry has it; nullopt before the first. `collection_bytes_max`: what the items of
  // one partition key may come to where the table has local indexes.
  // `shards`: of the table's streams, as applied.
  explicit ItemMachine(std::optional<model::Table> table,
                       uint64_t collection_bytes_max = model::kItemCollectionSizeMax, StreamShards shards = {})
      : table_(std::move(table)), collection_bytes_max_(collection_bytes_max), shards_(std::move(shards)) {}

  // A row of kind kLock that items/ holds, before the first input. False where it is damaged.
  bool restore(const StoredRow& lock) { return locks_.apply({lock.kind, lock.key, lock.value}, 0); }
  // The same for the row of kind kCheckpoint.
  bool restore_checkpoint(std::string value) {
    RowWrite row{model::RowKind::kCheckpoint, {}, std::move(value)};
    return replicated_.apply_checkpoint(row);
  }
  // The same for the row of kind kReceipt. Damage to it fails only bulk puts.
  void restore_receipt(ReceiptRow::Value value) { receipt_.apply(std::move(value)); }

  // From now on writes ask there whether they may be done. What the server does by itself (what keeps an index, what takes
  // away expired items) does not. Null, as at first: no limits.
  void limit_writes(std::shared_ptr<WriteLimits> limits) { limits_ = std::move(limits); }

  // The table as applied; null before the first schema entry.
  const model::Table* table() const { return table_ ? &*table_ : nullptr; }

  bool ready() const override { return table_.has_value(); }
  uint32_t schema_version() const override { return table_ ? table_->schema_version : 0; }
  bool prepare_schema(const model::Table& next) override;
  bool admit(Command& command, std::vector<RowLoad>& loads) override;
  std::vector<Command> row_loaded(const std::string& key, uint64_t load, api::StoredItemPtr row,
                                  uint64_t collection_bytes) override;
  std::vector<Command> row_load_failed(const std::string& key, uint64_t load) override;
  bool waits(Command& command, uint64_t now_micros) override;
  std::vector<Command> resumed(uint64_t now_micros) override;
  api::Evaluation evaluate(const Command& command, model::Stamp stamp) override;
  raft::Index newest_read(const Command& command) const override;
  void evaluated(const Command& command) override;
  void take(const Command& command, api::Effects& effects, raft::Index index, model::Stamp stamp) override;
  bool take_refusal(const RequestId& id, const api::Error& error) override;
  bool body_full() const override;
  std::optional<Proposal> take_body() override;
  std::vector<Command> step_down() override;

  model::Result<std::vector<AppliedRequest>, LogEntryError> apply(const LogHeader& header,
                                                                  std::string_view body,
                                                                  ApplyResult& result) override;
  model::Result<std::vector<AppliedRequest>, LogEntryError> recall(const LogHeader& header,
                                                                   std::string_view body) const override;
  void applied(raft::Index index) override;
  std::vector<RowWrite> rows_of_new_half() const override;

  std::vector<model::RowKind> kinds_in_memory() const override {
    return {model::RowKind::kLock, model::RowKind::kSchema, model::RowKind::kShard, model::RowKind::kCheckpoint,
            model::RowKind::kReceipt};
  }
  model::Result<Install, LogEntryError> prepare_install(const std::vector<StoredRow>& rows) override;

  const Overlay& overlay() const { return overlay_; }
  const CollectionSizes& collections() const { return collections_; }
  const RecentMarks& recent_marks() const { return recent_marks_; }  // of global indexes, as applied
  const StreamShards& shards() const { return shards_; }
  // The stamp of the newest entry applied here of which a stream shows something; 0: none since this replica was opened.
  model::Stamp newest_change() const { return newest_change_; }
  const Locks& locks() const { return locks_; }
  const ReplicatedRows& replicated() const { return replicated_; }
  uint64_t records() const { return records_; }  // rows of kind kTransaction that were applied since it was opened
  // How many records streams got from what was applied since the start.
  uint64_t changes_shown() const { return changes_shown_; }

 private:
  std::optional<model::Table> table_;
  const uint64_t collection_bytes_max_;
  StreamShards shards_;
  model::Stamp newest_change_;
  bool deleting_ = false;  // group 0 has deleted the table; the log may not say so yet
  uint64_t changes_shown_ = 0;
  Overlay overlay_;
  CollectionSizes collections_;  // empty where the table has no local indexes
  std::string collection_of(std::string_view key) const;
  bool is_item_key(std::string_view key) const;
  void release_collections(const Command& command);
  std::shared_ptr<WriteLimits> limits_;
  bool is_limited(const Command& command) const;
  api::Evaluation evaluate_item(const Command& command, model::Stamp stamp) const;
  api::Evaluation evaluate_limited(const Command& command, model::Stamp stamp);
  api::Evaluation evaluate_replicated(const Command& command, model::Stamp stamp);
  api::Evaluation evaluate_strong(const Command& command, model::Stamp stamp);
  void take_item(api::ItemChange& change, const Command& command, const std::optional<RequestId>& id,
                 const api::Answer& answer, raft::Index index, model::Stamp stamp);
  model::Result<void, LogEntryError> apply_rows(const LogHeader& header, WriteBodyView& write, ApplyResult& result);
  bool admit_step(Command& command, std::vector<RowLoad>& loads);
  api::Evaluation evaluate_transaction(const Command& command, model::Stamp stamp);
  api::Evaluation evaluate_load(const Command& command, const api::ItemView& view) const;
  api::Evaluation evaluate_bulk(const Command& command, const api::ItemView& view, model::Stamp stamp) const;
  void take_index_rows(const api::ItemChange& change, const model::ItemRecordHeader& header);
  void take_expiry(const api::ItemChange& change, model::Stamp stamp);
  void take_versioned_expiry(const api::ItemChange& change, model::Stamp stamp);
  void take_row(model::RowKind kind, std::string key, std::optional<std::string> value);

  RecentMarks recent_marks_;
  Locks locks_;
  LockWaits lock_waits_;
  Deletions deletions_;
  ReplicatedRows replicated_;
  ReceiptRow receipt_;
  uint64_t journal_voter_ = 0;  // the instance that has opened the journal in this leadership; 0: none
  uint64_t records_ = 0;
  std::vector<WriteOperation> taken_;
  std::vector<model::RowWrite> taken_rows_;
  std::vector<Refusal> taken_refusals_;
  size_t taken_bytes_ = 0;
};

}  // namespace stator::cluster
