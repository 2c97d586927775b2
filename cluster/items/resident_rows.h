// ResidentRows: the rows of a partition that every replica keeps in memory: the table, the shards, the locks, the checkpoint and
// the receipt. They are a function of the applied log, whether that came by entries, by a restart or by a snapshot. On a leader
// the locks and the receipt also show what it has proposed, until step_down(). Pure; belongs to one ItemMachine.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "cluster/items/receipt_row.h"
#include "cluster/items/recent_marks.h"
#include "cluster/items/stream_shards.h"
#include "cluster/log/state_machine.h"
#include "cluster/regions/replicated_rows.h"
#include "cluster/transactions/locks.h"
#include "model/table.h"

namespace stator::cluster {

// Describes the entries that were applied since the replica was opened. A snapshot does not reset it.
struct AppliedActivity {
  RecentMarks marks;           // for global indexes
  model::Stamp newest_change;  // of the newest entry with a stream record; 0: none
  uint64_t stream_records = 0;
  uint64_t transaction_records = 0;
  model::TableCounts added;  // new items, and the bytes by which items grew; deletions subtract nothing
};

class ResidentRows {
 public:
  ResidentRows() = default;
  ResidentRows(std::optional<model::Table> table, StreamShards shards) : table_(std::move(table)), shards_(std::move(shards)) {}

  static std::vector<model::RowKind> kinds();
  // Takes a row of the store or of a snapshot, if it is of one of these kinds. Returns false if it is damaged.
  bool restore(const StoredRow& row);
  // What the new half of a split begins with.
  std::vector<RowWrite> rows_of_new_half() const;

  // Each takes a committed entry, and adds what the store must write to `result`. apply_write() moves the rows out of `write`,
  // and returns false if one is damaged.
  bool apply_write(const LogHeader& header, WriteBodyView& write, ApplyResult& result, AppliedActivity& activity);
  void apply_schema(const LogHeader& header, model::Table table, ApplyResult& result);
  void apply_split(const LogHeader& header, const Split& split, ApplyResult& result);
  void apply_roll(const LogHeader& header, const ShardRoll& roll, ApplyResult& result);

  // The leader's entry at `index` will write this row, which may be of any kind.
  void propose(const RowWrite& row, raft::Index index);
  void set_clock(uint64_t now_micros) { replicated_.set_clock(now_micros); }
  void step_down();
  // The store has all entries up to `index`.
  void stored(raft::Index index) { locks_.stored(index); }

  // Null before the first schema entry.
  const model::Table* table() const { return table_ ? &*table_ : nullptr; }
  const StreamShards& shards() const { return shards_; }
  const Locks& locks() const { return locks_; }
  const ReplicatedRows& replicated() const { return replicated_; }
  const ReceiptRow& receipt() const { return receipt_; }

 private:
  bool apply_row(const LogHeader& header, RowWrite& row, ApplyResult& result, AppliedActivity& activity);

  std::optional<model::Table> table_;
  StreamShards shards_;
  Locks locks_;
  ReplicatedRows replicated_;
  ReceiptRow receipt_;
};

}  // namespace stator::cluster
