// TableComparison: `stator copy --verify` and `--repair` for one table. A key that differs in the scans (item_comparison.h) is
// looked up again after the lag of the running copy. The calls block.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/copy/copied_table.h"
#include "cli/copy/copy_display.h"
#include "cli/copy/item_comparison.h"
#include "cli/copy/replaced_items.h"

namespace stator::cli {

class TableComparison {
 public:
  struct Services {
    CopyClients& clients;  // of the calling thread
    CopyWorkers& readers;
    CopyWorkers& writers;
    ReadPacer& source_pacer;
    CopyDisplay& display;
    CopyCancellation& cancellation;
  };

  // REQUIRES: the target exists, and the arguments outlive this.
  TableComparison(const CopiedTable& table, const CopyCommand& command, const Services& services);

  // These are called in this order. scan() adds the items of both sides to `scanned`.
  CopyResult<> begin() const;
  CopyResult<> scan(std::atomic<uint64_t>& scanned) { return items_.scan(command_.parallel, scanned, table_.name + ": "); }
  // Prints each difference, and repairs it if the command says so.
  CopyResult<> finish();

  // Whether differences remain.
  bool differs() const { return changed_ + missing_ + extra_ != repaired_; }
  std::string summary() const;

 private:
  using Suspect = ItemComparison::Suspect;
  using Suspects = ItemComparison::Suspects;

  std::optional<CopyProgress> running_copy() const;
  CopyResult<> await_lag() const;
  CopyResult<> settle(std::vector<Suspect>& suspects);
  // Counts what it accepts.
  bool accept_as_busy(const Suspect& suspect);
  void report(const Suspect& suspect);
  CopyResult<> repair(CopyClients& clients, Suspects batch);

  const CopiedTable& table_;
  const CopyCommand& command_;
  const Services services_;
  ReplacedItems replaced_{command_.state_file, table_.name};
  ReadPacer target_pacer_{0, 1};
  ItemComparison items_;
  bool followed_ = false;  // by a running copy
  uint64_t changed_ = 0, missing_ = 0, extra_ = 0, busy_ = 0;
  std::atomic<uint64_t> repaired_ = 0;
};

}  // namespace stator::cli
