// StoreView: an item view over items/: what clients' reads see, and where a leader loads the rows that it
// evaluates. What is damaged is never served: it becomes InternalServerError, or, where others hold the same, kNotLeading, which
// sends the router to them; and whoever looks after the store is told. Reads block: reader threads only.
#pragma once

#include <utility>
#include <vector>

#include "api/view.h"
#include "model/ids.h"
#include "model/index_counts.h"
#include "storage/items/item_store.h"

namespace stator::storage {
class ReaderPool;
class VectorCaches;
struct VectorCandidates;
}

namespace stator::actors {

// The item of a row of kind kItem; null for one that is none (a tombstone, a lock).
api::Result<api::StoredItemPtr> decode_item(std::string_view key, std::string_view value);

class StoreView final : public api::ItemView {
 public:
  StoreView(const storage::ItemStore& items, model::PartitionId partition, model::SpaceId space,
            storage::VectorCaches* vectors = nullptr)
      : items_(items), partition_(partition), space_(space), vectors_(vectors) {}
  // The items in `range` as of now, whatever is written while they are read: an index's entries go with their items.
  static StoreView as_of_now(const storage::ItemStore& items, model::PartitionId partition, model::SpaceId space,
                             const model::KeyRange& range) {
    StoreView view(items, partition, space);
    view.snapshot_ = items.snapshot_of_items(space, range);
    return view;
  }

  // From now on, the get of a row that is not in memory fails. take_miss() tells whether one has since its last call.
  void stay_in_memory() { memory_only_ = true; }
  bool take_miss() { return std::exchange(missed_, false); }

  // What a job keeps of the rows that it reads, as far as no budget counts it yet. Filtered rows are packed, and the last
  // one is decoded too.
  enum class Keeps : uint8_t { kNothing, kPackedRows, kFilteredRows, kDecodedRows };
  // From now on, other jobs run while this one waits for the disk. REQUIRES: it holds no lock while it reads.
  void yield_to(storage::ReaderPool& readers, model::TableId table, Keeps keeps = Keeps::kNothing);

  struct RowName {
    model::RowKind kind;
    std::string_view key;
    bool operator==(const RowName&) const = default;
  };
  // Announces the next gets, in order. Once one of them needs the disk, the rest are read side by side. It has no effect without
  // yield_to(). The keys stay valid until the last get.
  void expect(std::vector<RowName> rows) const;

  api::Result<api::StoredItemPtr> get(std::string_view key) const override;
  api::Result<api::StoredItemPtr> get_attributes(std::string_view key, std::span<const std::string> names) const override;
  // What a leader evaluates a write against: a tombstone too. REQUIRES: nothing writes the key meanwhile.
  api::Result<api::StoredItemPtr> get_for_write(std::string_view key, bool table_has_tombstones) const;
  api::Result<void> scan(const model::KeyRange& range, bool forward, const Visitor& visit) const override;
  api::Result<void> scan_local(const model::KeyRange& range, bool forward, const Visitor& visit) const override;
  api::Result<void> scan_nearest(const model::KeyRange& range, const model::VectorQuery& query,
                                 const Visitor& visit) const override;
  // Where the collection has no row, it is counted: it is empty, or older than such rows are.
  api::Result<uint64_t> collection_bytes(std::string_view prefix) const override;
  // The same where a collection without a row is known to be empty.
  api::Result<uint64_t> recorded_collection_bytes(std::string_view prefix) const;
  // A row of a kind that is no item, as StoredItem::row; null: there is none.
  api::Result<api::StoredItemPtr> raw_row(model::RowKind kind, std::string_view key) const;
  // A row of any kind.
  api::Result<std::optional<std::string>> row(model::RowKind kind, std::string_view key) const;

 private:
  api::Result<api::StoredItemPtr> get(model::RowKind kind, std::string_view key, bool tombstones,
                                      std::optional<std::span<const std::string>> names = {}) const;
  api::Result<void> scan(model::RowKind kind, const model::KeyRange& range, bool forward, const Visitor& visit) const;
  api::Result<void> visit_one(std::string_view key, const Visitor& visit) const;
  storage::Result<std::optional<std::string>> fetch(RowName row) const;
  void prefetch_from(RowName row) const;
  api::Result<bool> visit_candidates(const storage::VectorCandidates& candidates, const Visitor& visit, size_t& outdated) const;

  const storage::ItemStore& items_;
  const model::PartitionId partition_;
  const model::SpaceId space_;
  storage::VectorCaches* const vectors_;  // null: searches read all rows
  storage::Snapshot snapshot_;  // null: each call reads what there is
  bool memory_only_ = false;
  storage::ReaderPool* readers_ = nullptr;
  model::TableId table_;
  uint64_t held_per_byte_ = 0;
  bool decodes_ = false;
  mutable bool missed_ = false;
  mutable uint64_t held_bytes_ = 0;
  mutable std::vector<RowName> expected_;
};

// Counts the entries of local indexes in `range`, a partition's, as of now. kCorruption where a row is damaged.
storage::Result<std::vector<model::IndexCounts>> count_local_entries(const storage::ItemStore& items, model::SpaceId space,
                                                                     const model::KeyRange& range);

}  // namespace stator::actors
