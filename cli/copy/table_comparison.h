// TableComparison: `stator copy --verify` and `--repair` for one table. Each side is scanned once. A key that differs may only
// have been written meanwhile, so it is looked up again after the lag of the running copy. The calls block.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/copy/copied_table.h"
#include "cli/copy/copy_display.h"
#include "cli/copy/item_digests.h"
#include "cli/copy/item_pages.h"
#include "cli/copy/replaced_items.h"

namespace stator::cli {

// `attribute` is that of the time to live; empty if it is off.
bool has_item_expired(const std::string& item, const std::string& attribute);

class TableComparison {
 public:
  struct Services {
    CopyClients& clients;  // of the calling thread
    CopyWorkers& readers;
    CopyWorkers& writers;
    ReadPacer& source_pacer;
    CopyDisplay& display;
  };

  // REQUIRES: the target exists, and the arguments outlive this.
  TableComparison(const CopiedTable& table, const CopyCommand& command, const Services& services)
      : table_(table), command_(command), services_(services), pages_(table.name, table.description.keys) {}

  // These are called in this order. Any threads scan different segments of both sides, and add the items to `scanned`.
  CopyResult<> begin();
  CopyResult<> scan(CopyClients& clients, const ItemPages::Segment& segment, std::atomic<uint64_t>& scanned);
  // Prints each difference, and repairs it if the command says so.
  CopyResult<> finish();

  // Whether differences remain.
  bool differs() const { return changed_ + missing_ + extra_ != repaired_; }
  std::string summary() const;

 private:
  struct Suspect {
    std::string key;
    std::vector<ItemDigest> source = {}, target = {};  // the result of each lookup
  };
  using Suspects = std::span<Suspect>;

  std::optional<CopyProgress> running_copy() const;
  CopyResult<> await_lag() const;
  CopyResult<> for_each_batch(const std::function<CopyResult<>(CopyClients&, Suspects)>& task);
  // Adds a digest to each suspect. `items`, if given, gets the entry of each.
  CopyResult<> look_up(CopyClients& clients, bool at_source, Suspects batch, ItemPage* items = nullptr);
  CopyResult<> settle_suspects();
  // These count what they accept.
  bool accept_as_expired(const ItemDigest& source, const ItemDigest& target);
  bool accept_as_busy(const Suspect& suspect);
  void report(const Suspect& suspect);
  CopyResult<> repair(CopyClients& clients, Suspects batch);
  bool has_expired(const std::string& item) const;

  const CopiedTable& table_;
  const CopyCommand& command_;
  const Services services_;
  ItemPages pages_;
  ItemDigests digests_;
  ReplacedItems replaced_{command_.state_file, table_.name};
  ReadPacer target_pacer_{0, 1};
  bool followed_ = false;  // by a running copy
  std::vector<Suspect> suspects_;
  uint64_t changed_ = 0, missing_ = 0, extra_ = 0, expired_ = 0, busy_ = 0;
  std::atomic<uint64_t> compared_ = 0, repaired_ = 0;
};

}  // namespace stator::cli
