// SplitWrites: finds the transactions that `stator undo` would revert only in part. All parts of a transaction have one
// timestamp in the history, in whichever table they are. So do unrelated writes that a partition has logged together, and the
// history cannot tell those from a transaction. One thread.
#pragma once

#include <cstdint>
#include <string>

#include "archive/scratch_table.h"
#include "model/ids.h"

namespace stator::cli {

class SplitWrites {
 public:
  // Uses the kind 'S' of `scratch`, which outlives it.
  explicit SplitWrites(archive::ScratchTable& scratch) : scratch_(scratch) {}

  // `item` names it for people. A write to several attributes can be both undone and left.
  archive::Result<void> add(model::Stamp stamp, const std::string& item, bool undone, bool stays);
  // A write to another table. REQUIRES: all writes to the undone table have been added.
  archive::Result<void> add_foreign(model::Stamp stamp, const std::string& table);

  uint64_t count() const { return count_; }
  // A warning with the first examples; empty if there is none.
  std::string lines() const;

 private:
  archive::Result<void> note(model::Stamp stamp, const std::string& name, bool undone, bool stays, bool may_be_first);

  archive::ScratchTable& scratch_;
  uint64_t count_ = 0;
  std::string examples_;
};

}  // namespace stator::cli
