// Snapshot and RowIterator: how items/ is read where one row is not enough: LevelDB, and over it the rows that are applied and
// not written yet (applied_rows.h). Made by ItemStore.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/engine/key_layout.h"
#include "storage/engine/stripe_cursor.h"
#include "storage/engine/striped_engine.h"
#include "storage/items/applied_rows.h"

namespace stator::storage {

// The keys of the rows of one kind within `range`.
StoredRange stored_range(SpaceId space, RowKind kind, const model::KeyRange& range);
// The keys of the rows that take nearly all the space of a range of items: the items, their tombstones, and their local index
// entries.
std::vector<StoredRange> bulk_ranges(SpaceId space, const model::KeyRange& items);

// The store as of one moment, for reads that must agree with each other. Movable; released with its last iterator. It
// keeps old versions of rows on disk while it lives: keep it for one page or one paced scan. Any thread; must
// not outlive its store.
class Snapshot {
 public:
  Snapshot() = default;
  Snapshot(const StripedEngine& engine, AppliedRows& applied, StripeRange stripes = kAllStripes);
  Snapshot(Snapshot&&) = default;
  Snapshot& operator=(Snapshot&&) = default;
  explicit operator bool() const { return state_ != nullptr; }

  // By a whole key.
  Result<std::optional<std::string>> get(std::string_view key) const;
  // For a snapshot that stays open for long. It then delays the deletion of only these items, and of their space as a whole. It
  // still delays every rewrite. `holder` completes the sentence "it waits for".
  SnapshotIsAwaited keep_for(std::string holder, SpaceId space, const model::KeyRange& items) const;

 private:
  friend class RowIterator;
  struct State;
  std::shared_ptr<const State> state_;  // shared with its iterators
};

// Walks the rows of one kind within a range of keys, forwards or backwards, never beyond its bounds. One
// thread at a time; must not outlive its store.
//   for (auto rows = store.scan(...); rows.valid(); rows.next()) use(rows.key(), rows.value());
// Check rows.status() before the page is used: LevelDB passes over a damaged block as if it held nothing.
class RowIterator {
 public:
  // From `lower` on, up to `upper`, which is not included: whole keys.
  RowIterator(const Snapshot& snapshot, std::string lower, std::string upper, bool forward, bool fill_cache);

  bool valid() const { return valid_; }
  // Requires valid(). Views until the next next(). key() is without space and kind.
  std::string_view key() const;
  std::string_view value() const { return applied_ ? **applied_ : disk_->value(); }
  void next();
  // Like next(), but among expiry rows it may pass over those of items outside `items`. The caller still has to check each row,
  // so one step never takes long. REQUIRES: the iterator moves forwards, and `items` are in order and not empty.
  void next_for(std::span<const model::KeyRange> items);
  Result<void> status() const;

 private:
  // Of one generation of applied rows.
  class Cursor {
   public:
    Cursor(std::shared_ptr<const AppliedRows::Generation> generation, const RowIterator& rows);
    bool valid() const { return at_ >= begin_ && at_ < end_; }
    std::string_view key() const { return generation_->sorted()[static_cast<size_t>(at_)]->key; }
    const AppliedRows::ValueView& value() const { return generation_->sorted()[static_cast<size_t>(at_)]->value; }
    void next(bool forward) { at_ += forward ? 1 : -1; }

   private:
    std::shared_ptr<const AppliedRows::Generation> generation_;
    std::ptrdiff_t begin_ = 0, end_ = 0, at_ = 0;
  };
  void seek();         // to the first row of stripe_
  void next_stripe();  // to the next one that has a row, if this one has no more
  void pass_by();      // the row at key_
  void settle();       // at the next one that is not deleted

  std::shared_ptr<const Snapshot::State> snapshot_;
  StripeCursor::Options options_;
  StripeRange stripes_;
  size_t stripe_;
  std::array<std::unique_ptr<StripeCursor>, kStripesMax> reached_;  // of stripes_, up to stripe_
  StripeCursor* disk_ = nullptr;                                    // of stripe_
  std::vector<Cursor> cursors_;                                     // the oldest first
  bool valid_ = false;
  std::string_view key_;                             // whole
  const AppliedRows::ValueView* applied_ = nullptr;  // the row; null: LevelDB has it
};

}  // namespace stator::storage
