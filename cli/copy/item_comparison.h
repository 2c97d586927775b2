// ItemComparison: finds the items in which two tables differ, for `stator copy --verify` and `stator diff`. Each table is scanned
// once. A key that differs may only have been written between the two scans, so the caller looks it up again. The calls block.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "cli/copy/item_digests.h"
#include "cli/copy/item_pages.h"

namespace stator::cli {

// `attribute` is that of the time to live; empty if it is off.
bool has_item_expired(const std::string& item, const std::string& attribute);

class ItemComparison {
 public:
  struct Tables {
    std::string source, target;
    std::vector<imports::KeyColumn> keys;  // of both
    // If both have a time to live in this attribute, an expired item that only one has deleted is no difference.
    std::string expiry_attribute = {};
  };
  struct Services {
    CopyWorkers& readers;
    ReadPacer& source_pacer;
    ReadPacer& target_pacer;
    CopyCancellation& cancellation;
  };
  struct Suspect {
    std::string key;
    std::vector<ItemDigest> source = {}, target = {};  // the result of each lookup
  };
  using Suspects = std::span<Suspect>;

  ItemComparison(const Tables& tables, const Services& services)
      : expiry_attribute_(tables.expiry_attribute),
        services_(services),
        source_(tables.source, tables.keys),
        target_(tables.target, tables.keys) {}

  // Scans both tables, and adds their items to `scanned`. An error cancels the command, with `context` before its message.
  CopyResult<> scan(size_t segments, std::atomic<uint64_t>& scanned, const std::string& context);
  // Passes on the keys that differed in the scans, in groups of a bounded size. Each group is sorted.
  CopyResult<> for_each_group(const std::function<CopyResult<>(std::vector<Suspect>&)>& visit);

  // Runs `task` on the readers, for up to BatchWriter::kItemsMax suspects at a time.
  CopyResult<> for_each_batch(Suspects suspects, const std::function<CopyResult<>(CopyClients&, Suspects)>& task);
  // Adds a digest to each suspect. `items`, if given, gets the entry of each. Thread-safe.
  CopyResult<> look_up(CopyClients& clients, bool at_source, Suspects batch, ItemPage* items = nullptr);
  // Counts what it accepts.
  bool accept_as_expired(const ItemDigest& source, const ItemDigest& target);

  ItemPages& target_pages() { return target_; }
  uint64_t source_items() const { return source_items_; }
  uint64_t expired_items() const { return expired_; }

 private:
  CopyResult<> scan_segment(CopyClients& clients, const ItemPages::Segment& segment, std::atomic<uint64_t>& scanned);
  ItemDigest digest_of(const std::string& item) const;

  const std::string expiry_attribute_;
  const Services services_;
  ItemPages source_, target_;
  ItemDigests digests_;
  std::atomic<uint64_t> source_items_ = 0;
  uint64_t expired_ = 0;
};

}  // namespace stator::cli
