// ItemStore: the applied state of all partitions of a store (items/). Rows lie in spaces, node-local numbers
// that are never used twice; a partition's state row says which space is its own (key_layout.h,
// partition_state.h).
//
// What is applied stays in memory until it is worth a write (applied_rows.h), and writes are not synced. They need not be: a
// batch carries its partition's applied index, the databases recover a prefix of the writes (striped_engine.h),
// and the Raft log replays the rest. sync() makes everything before it durable, and only then may the log be cut. All of it is
// thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "storage/items/applied_rows.h"
#include "storage/items/apply_batch.h"
#include "storage/items/deletion.h"
#include "storage/engine/key_layout.h"
#include "storage/engine/striped_engine.h"
#include "storage/items/partition_state.h"
#include "storage/items/row_iterator.h"

namespace stator::storage {

class TableDiscard;
struct TablePart;

// A partition's rows up to here survive a power loss.
struct SyncedIndex {
  ReplicaAddress replica;
  raft::Index index = 0;
};

struct ScanOptions {
  bool forward = true;
  bool fill_cache = true;  // false for scans that read much once
};

class ItemStore {
 public:
  // Reads the states of all partitions. kCorruption names the partition whose row is damaged.
  static Result<std::unique_ptr<ItemStore>> open(std::unique_ptr<StripedEngine> engine);
  // write_back()s.
  ~ItemStore();
  ItemStore(const ItemStore&) = delete;
  ItemStore& operator=(const ItemStore&) = delete;

  // --- Reading ---
  Snapshot snapshot() const { return Snapshot(*engine_, applied_rows_); }
  // Only for these items and their local index entries. It touches no other stripes than theirs.
  Snapshot snapshot_of_items(SpaceId space, const model::KeyRange& items) const;
  // nullopt where there is no such row. Without a snapshot: as of now.
  Result<std::optional<std::string>> get(SpaceId space, RowKind kind, std::string_view key,
                                         const Snapshot* snapshot = nullptr) const;
  // `range.to` empty: to the end of the kind.
  RowIterator scan(SpaceId space, RowKind kind, const model::KeyRange& range, const ScanOptions& options = {},
                   const Snapshot* snapshot = nullptr) const;
  // kNotFound where this store holds no such partition. With a snapshot: its applied index belongs to the
  // rows seen there.
  Result<PartitionState> partition_state(PartitionId partition, const Snapshot* snapshot = nullptr) const;
  Result<std::vector<PartitionState>> partition_states() const;  // as of one moment, sorted by partition
  uint64_t approximate_bytes(SpaceId space) const;
  // On disk: what is only in memory yet does not count.
  uint64_t approximate_bytes(SpaceId space, RowKind kind, const model::KeyRange& range) const;
  // Whether this store holds a replica of the partition of which something was applied.
  bool holds(PartitionId partition) const;
  // Whether what a read of the partition's rows in this space just found is whole: nothing of them was deleted meanwhile. False
  // once an installed snapshot has taken the space's place, or this store holds the partition no more. For a scan: asked after
  // it was begun.
  bool is_live(PartitionId partition, SpaceId space) const;
  // No entry up to `state` that changed an item is stamped after this. It is only kept in memory, so after a start, a snapshot or
  // a split it is the stamp of the newest entry of any kind.
  model::Stamp last_item_write(const PartitionState& state) const;
  // What was read makes no sense, or its own checksum is wrong: StorageObserver hears of it.
  void tell_damage(std::string_view what) const;
  // Whether it can be read elsewhere (StorageObserver).
  bool others_hold_it() const { return first().others_hold_it(); }

  // --- Writing ---
  // In memory: takes no longer than that. A partition may occur several times; its applied index must not fall
  // (assertion), except where its space changes (a snapshot took its place).
  Result<void> apply(std::span<const ApplyBatch> batches);
  // Whether apply() would have to wait now for another writer, who may be waiting for the disk.
  bool has_other_writer() const { return !std::unique_lock(write_mutex_, std::try_to_lock).owns_lock(); }
  // apply() passes each batch to `watcher` once reads see its rows. It must not block. REQUIRES: no apply() is running.
  void watch(std::function<void(const ApplyBatch&)> watcher) { watcher_ = std::move(watcher); }
  // This store holds the partition no more; its space is deleted later unless another partition uses it. Not
  // synced.
  Result<void> remove_partition(PartitionId partition);
  // Notes in the state that names this change log what the log has synced. Not synced. False if no state names it, or the state
  // cannot be read.
  bool record_changes(ChangesId id, const ChangesExtent& extent);
  // What is only in memory goes to LevelDB in one batch, not synced. Others may apply meanwhile.
  Result<void> write_back();
  // There is enough for that, or it has cost scans more than the write would.
  bool wants_write_back() const {
    return applied_bytes() >= kWriteBackBytes || (has_applied_rows() && applied_rows_.wasted_rows() >= kWriteBackWastedRows);
  }
  // There is so much that whoever applies waits for it.
  bool needs_write_back() const { return applied_rows_.bytes() >= kAppliedBytesMax; }
  size_t applied_bytes() const { return applied_rows_.bytes(); }
  bool has_applied_rows() const { return applied_bytes() != 0; }
  // Makes every apply before it durable and says up to where each partition is. Others may apply while it waits for the disk:
  // `decided` is called before that, when later applies can no longer change the answer.
  Result<std::vector<SyncedIndex>> sync(const std::function<void()>& decided = nullptr);

  // A fresh space, never used before. It belongs to the caller until a PartitionState names it; a restart
  // before that deletes it (a half-installed snapshot leaves nothing).
  Result<SpaceId> allocate_space();
  // Rows into a space that no partition uses yet: a snapshot being installed.
  Result<void> write_rows(SpaceId space, std::span<const RowChange> rows);
  // Gives a space of allocate_space() up.
  void abandon_space(SpaceId space);

  // Deletes up to `rows_max` rows that nobody uses any more: of whole spaces, and where one half of a split has left the space
  // of the other (what belongs to items; the rest is little, and goes with the space). True while there is more to do. Paced by
  // the caller (one thread of the applier), since a burst of deletions slows every reader. Where a read fails the space is passed
  // over until the next start; an error says that the engine has failed.
  // One call takes several such steps if the spaces are small, or if very many of them wait. It holds no lock while it reads, and
  // after a restart it goes on where it was. Blocks of table files that have only such rows are discarded first, without being
  // read. A space whose rows an older snapshot may read waits for that, and lets the others pass.
  Result<bool> delete_dropped_rows(size_t rows_max);
  bool has_dropped_rows() const;
  // Whether the last call of delete_dropped_rows() did nothing for lack of room on the disk, and the holder of a snapshot that
  // kept a space waiting, if any. For the same thread.
  bool deletion_lacks_room() const { return lacks_room_; }
  const std::string& awaited_reader() const { return awaited_reader_; }
  // Spaces that were used and hold no rows any more, as ranges [first, second) of their numbers.
  std::vector<std::pair<SpaceId, SpaceId>> empty_spaces() const;

  // --- Garbage: rows that were deleted from a space that is still in use (item_store_garbage.cpp) ---
  struct Garbage {
    SpaceId space;
    uint64_t bytes = 0;       // deleted since the space was last rewritten. An estimate before compression, like the next
    uint64_t live_bytes = 0;  // of the items and index entries that remain
  };
  // Of the spaces that have at least `bytes_min`, in order, without those that delete_dropped_rows() is still to visit.
  std::vector<Garbage> garbage(uint64_t bytes_min) const;
  // The space was rewritten without this garbage.
  void forget_garbage(const Garbage& freed);

  // --- Deleted tables that are kept for their streams (item_store_deleted_tables.cpp) ---
  // Whether the partition's table is deleted and no backup needs its items, so that any of them may be missing or outdated.
  Result<bool> has_given_up_items(const PartitionState& state, const Snapshot& snapshot) const;
  // Passes the items of such tables to delete_dropped_rows(), once two calls in a row have found them unused. For one thread.
  void drop_items_of_deleted_tables();

  // The memory table to disk: before a clean close.
  Result<void> flush();
  StripedEngine& engine() { return *engine_; }

 private:
  static constexpr size_t kWriteBackBytes = 1024 * 1024;
  static constexpr size_t kWriteBackWastedRows = 4096;
  static constexpr size_t kAppliedBytesMax = 4 * 1024 * 1024;
  // A whole key.
  Result<std::optional<std::string>> get(std::string_view key, const Snapshot* snapshot) const;
  struct Held {
    ReplicaAddress replica;
    SpaceId space;
    raft::Index applied = 0;
    uint32_t range_epoch = 0;
    uint64_t changes = 0;
    ChangesExtent changes_extent;
    raft::Index last_change = 0;
    model::Stamp last_item_write;
    uint64_t live_bytes = 0;
    bool counts_approximate = false;
  };
  static Held held_of(const PartitionState& state);
  explicit ItemStore(std::unique_ptr<StripedEngine> engine);
  Engine& first() const { return engine_->stripe(0); }  // which has the store's own rows
  Result<void> load();
  Result<void> load_state(std::string_view key, std::string_view value);
  // What a batch does to held_, checked against it: nullopt means gone.
  using Changes = std::unordered_map<PartitionId, std::optional<Held>>;
  void stage_state(Changes& changes, const PartitionState& state) const;
  bool is_held(const Changes& changes, const PartitionState& state) const;  // requires mutex_
  void install(const Changes& changes);
  void count(SpaceId space, int change);
  void drop_strays(SpaceId space);  // requires mutex_
  // item_store_deletion.cpp
  struct DeletionStep;
  void load_deletion_position(SpaceId space, std::string_view saved);
  std::vector<DroppedSpace> next_deletions() const;
  Result<bool> delete_single_rows(std::span<const DroppedSpace> queue, size_t rows_max);
  Result<bool> delete_some(const DroppedSpace& dropped, size_t rows_max);
  void end_deletion(const DroppedSpace& dropped, bool has_failed);
  Result<void> find_in_space(const DroppedSpace& dropped, size_t rows_max, DeletionStep& step) const;
  Result<void> find_strays(SpaceId space, size_t rows_max, DeletionStep& step) const;
  Result<void> write_deletions(const DroppedSpace& dropped, DeletionStep& step);
  Result<std::vector<PartitionState>> holders_of(SpaceId space) const;
  Result<std::vector<model::KeyRange>> unused_ranges(const DroppedSpace& dropped) const;
  // The same for a caller without write_mutex_. It also writes back the applied rows, which would return behind the deletion.
  Result<std::vector<model::KeyRange>> prepare_deletion(const DroppedSpace& dropped);
  // item_store_discard.cpp
  void plan_deletion(const DroppedSpace& dropped);
  void begin_discard(std::span<const DroppedSpace> queue);
  void step_discard();
  bool confirm_unused(const DroppedSpace& dropped, std::span<const TablePart> parts) const;
  // item_store_garbage.cpp. All require mutex_, and the first two write_mutex_ as well.
  void count_garbage(const Changes& changes, const ApplyBatch& batch, std::vector<AppliedRows::Row>& rows);
  AppliedRows::Row set_garbage(SpaceId space, uint64_t bytes);  // returns the row to be written
  uint64_t live_bytes(SpaceId space) const;
  // item_store_deleted_tables.cpp
  enum class ItemUse : uint8_t { kInUse, kEnding, kUnused };
  Result<ItemUse> item_use(std::span<const PartitionId> holders) const;
  void notice_schema(SpaceId space, std::span<const RowChange> rows);  // requires mutex_

  const std::unique_ptr<StripedEngine> engine_;
  mutable AppliedRows applied_rows_;
  std::function<void(const ApplyBatch&)> watcher_;
  std::mutex sync_mutex_;                // one sync at a time; before write_mutex_
  mutable std::mutex write_mutex_;       // one writer of partitions at a time; before the others
  mutable std::mutex write_back_mutex_;  // for take() and written() of applied_rows_
  mutable std::mutex mutex_;
  std::unordered_map<PartitionId, Held> held_;        // by mutex_
  std::unordered_map<SpaceId, uint32_t> references_;  // by mutex_: users of a space; 0: just allocated
  std::unordered_map<SpaceId, uint64_t> garbage_;  // by mutex_: bytes
  // By mutex_: the spaces that may be of a deleted table, and whether the last check found their items unused.
  std::unordered_map<SpaceId, bool> schemas_to_check_;
  std::deque<DroppedSpace> dropped_;  // by mutex_: to be deleted, the oldest first
  // These belong to the thread that calls delete_dropped_rows().
  std::unordered_map<SpaceId, Deletion> deletions_;
  std::unique_ptr<TableDiscard> discard_;
  std::vector<SpaceId> discarding_;  // the spaces of discard_
  bool lacks_room_ = false;
  std::string awaited_reader_;
  bool unsynced_ = false;    // by write_mutex_: something was written since the last sync
  uint64_t next_space_ = 1;  // by write_mutex_
};

}  // namespace stator::storage
