// UndoPlan: compares a period of a table's history with the table, prints what `stator undo` would do, and keeps those writes in
// temporary files. It only reads. Blocking; one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "archive/moment.h"
#include "cli/copy/item_pages.h"
#include "cli/undo/reversal.h"
#include "cli/undo/split_writes.h"

namespace stator::cli {

// Reads the items consistently, and returns those that exist by their model::item_key. `keys` are JSON.
CopyResult<std::map<std::string, model::Item>> read_current_items(CopyClient& client, const model::Table& table,
                                                                  std::vector<std::string> keys);
// A write as UndoPlan has stored it.
CopyResult<Reversal> decode_reversal(const model::Table& table, std::string_view stored);

class UndoPlan {
 public:
  struct Counts {
    uint64_t changes = 0;
    uint64_t deletions = 0;
    uint64_t puts = 0;
    uint64_t conflicts = 0;  // such an item may be among the changes too
    uint64_t undone_before = 0;
    uint64_t expired = 0;
    uint64_t out_of_scope = 0;

    uint64_t writes() const { return changes + deletions + puts; }
  };

  // All conflicts are printed, and the first `shown_max` writes. The arguments outlive the plan.
  UndoPlan(const UndoScope& scope, CopyClient& client, archive::ScratchTable& scratch, uint64_t shown_max)
      : scope_(scope), client_(client), scratch_(scratch), shown_max_(shown_max), items_(scope.table), splits_(scratch) {}

  // The period begins after `from`, and ends with the snapshot's time.
  CopyResult<> read(const archive::ObjectStore& store, const archive::Snapshot& snapshot, model::Stamp from);
  CopyResult<> for_each_write(const std::function<CopyResult<>(std::string_view stored)>& visit) const;

  const Counts& counts() const { return counts_; }
  // Those of the scope that no item of the period has, which are probably misspelt. Empty if the period has no items.
  std::vector<std::string> unknown_attributes() const { return unknown_attributes_.value_or(std::vector<std::string>()); }
  SplitWrites& splits() { return splits_; }

 private:
  struct Entry {
    std::string item_key;
    ItemVersion before;
    ItemVersion after;
    model::Stamp written;
    uint64_t earlier_writes = 0;
    Reversal period = {};
    Reversal wanted = {};  // the part of it that is in the scope
  };
  using WriteVisitor = std::function<archive::Result<void>(model::Stamp stamp, const ItemVersion& item)>;

  void note_attributes(const ItemVersion& item);
  archive::Result<void> replay(const Entry& entry, const WriteVisitor& visit);
  archive::Result<void> add(const archive::ItemChange& change);
  archive::Result<void> judge_waiting();
  archive::Result<void> keep_write(const std::string& item_key, const Reversal& write);
  archive::Result<void> note_writes(const Entry& entry, const Reversal& write, const ItemVersion& current);

  const UndoScope& scope_;
  CopyClient& client_;
  archive::ScratchTable& scratch_;
  const uint64_t shown_max_;
  archive::LineChecker items_;
  SplitWrites splits_;
  Counts counts_;
  std::optional<std::vector<std::string>> unknown_attributes_;
  std::vector<Entry> waiting_;  // for their current items, which are read in batches
  std::vector<std::string> waiting_keys_;
  size_t waiting_bytes_ = 0;
  std::string server_error_;
};

}  // namespace stator::cli
