// AppliedRows: rows that are applied and not yet in LevelDB. Applying a write costs a look into a hash table here; LevelDB gets
// many rows in one sorted batch, in which of several states of a row only the last one is left. After a crash the Raft log
// replays what was only here, as it does with what was not synced (item_store.h).
//
//   add() ──▶ the newest generation ──freeze(), take()──▶ frozen ones, which never change ──written()──▶ LevelDB
//
// Who reads more than a row reads the frozen generations over LevelDB as of the same moment, and waits for no write. Thread-safe;
// one writer at a time calls take() and written().
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <memory_resource>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "os/mutex.h"
#include "storage/engine/stripes.h"

namespace stator::storage {

class AppliedRows {
 public:
  // The key as in LevelDB; nullopt: the row is deleted.
  using Row = std::pair<std::string, std::optional<std::string>>;

  // A value within a generation; nullopt: the row is deleted.
  using ValueView = std::optional<std::string_view>;

  // One thread adds rows and another one frees them. If each row had its own allocations, those would return to the first thread
  // scattered and out of its CPU's cache, and slow down all that it allocates next. So small rows are copied into an arena.
  class Generation {
   public:
    struct Entry {
      std::string_view key;
      ValueView value;
      std::span<char> room;  // in the arena, for small values
      std::string large;
    };
    using Sorted = std::vector<const Entry*>;

    const ValueView* find(std::string_view key) const;
    // In order of the keys. For one that is frozen.
    const Sorted& sorted() const;

   private:
    friend class AppliedRows;
    // Of a hash table with linear probing, so that looking for an absent row touches no entry.
    struct Slot {
      size_t hash = 0;
      Entry* entry = nullptr;
    };

    // Returns the position of the key's slot, or of the free one that it would take.
    size_t position_of(const std::string_view& key, size_t hash) const;
    Entry& find_or_add(std::string_view key);
    template <typename Text>  // a string, which is moved if it is large, or a view
    void put(std::string_view key, std::optional<Text> value);
    std::span<char> allocate(size_t size);

    std::pmr::monotonic_buffer_resource arena_;
    std::pmr::deque<Entry> rows_{&arena_};
    std::vector<Slot> slots_ = std::vector<Slot>(16);  // a power of two, and at most half of them are taken
    size_t bytes_ = 0;                                 // of memory
    mutable std::once_flag sorts_;
    mutable Sorted sorted_;
  };
  // The oldest first: of several states of a row the last one holds.
  using Generations = std::vector<std::shared_ptr<const Generation>>;

  AppliedRows() : newest_(std::make_shared<Generation>()) {}

  // Readers see all of them or none.
  void add(std::vector<Row> rows);
  // What LevelDB will hold under the key; nullopt: whatever it holds now.
  std::optional<std::optional<std::string>> find(std::string_view key) const;
  // Of the rows that nobody writes yet.
  size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  // The rows that scans have copied or passed over here since the last take(). A write to LevelDB ends that cost.
  size_t wasted_rows() const { return wasted_rows_.load(std::memory_order_relaxed); }
  void add_wasted_rows(size_t rows) { wasted_rows_.fetch_add(rows, std::memory_order_relaxed); }
  // All that was added before. `look_at_leveldb` runs at that moment; short.
  Generations freeze(const std::function<void()>& look_at_leveldb);

  // Adds the rows to be written, in order of their keys. They are found here until written().
  void take(StripedBatch& batch);
  void written();

 private:
  // Many snapshots between two writes leave many small generations, which become one.
  static constexpr size_t kFrozenMax = 8;
  void freeze_newest() REQUIRES(mutex_);

  mutable os::Mutex mutex_;
  std::shared_ptr<Generation> newest_ GUARDED_BY(mutex_);
  Generations frozen_ GUARDED_BY(mutex_);
  size_t leaving_ GUARDED_BY(mutex_) = 0;  // so many of frozen_ are being written
  std::atomic<size_t> bytes_{0};           // written under mutex_
  std::atomic<size_t> wasted_rows_{0};
};

// The row as the generations have it; null: as LevelDB does.
const AppliedRows::ValueView* find_row(const AppliedRows::Generations& generations, std::string_view key);

}  // namespace stator::storage
