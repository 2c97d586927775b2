// StripeCursor: the rows of one stripe within a range of keys, as of a snapshot.
//
// A LevelDB iterator passes over dead entries (deletions and old versions) one by one until it finds a row, even beyond the end
// of the range. The cursor estimates their number and size in each step. It remembers where they cost much, and seeks past them
// the next time (empty_ranges.h). What it passes over all the same leads to a compaction (scan_waste.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/engine/striped_engine.h"
#include "storage/files/slice.h"

namespace stator::storage {

// For one thread at a time. It must not outlive its engine.
class StripeCursor {
 public:
  struct Options {
    std::string lower;
    std::string upper;  // not included
    bool forward = true;
    bool fill_cache = true;
  };
  StripeCursor(const StripedEngine& engine, size_t stripe, const StripedEngine::Snapshots& snapshots, const Options& options);

  bool valid() const { return valid_; }
  // REQUIRES: valid(). The views last until next().
  std::string_view key() const { return key_; }
  std::string_view value() const { return view(rows_->value()); }
  void next() { forward_ ? next_forward() : next_backward(); }
  // Moves to the first row from `key` on. REQUIRES: the cursor moves forwards, and `key` is after key().
  void skip_to(std::string_view key);
  leveldb::Status status() const { return rows_->status(); }

 private:
  bool skip_empty_ranges();
  void seek_forward();
  void next_forward();
  void arrive_forward(uint64_t dead_entries);
  bool is_just_after_a_key() const { return step_start_.ends_with('\0'); }
  void seek_backward(bool skipped);
  void next_backward();
  void arrive_backward(uint64_t dead_entries);
  size_t value_bytes() const { return rows_->Valid() ? rows_->value().size() : 0; }

  EmptyRanges& empty_ranges_;
  ScanWaste& waste_;
  const uint64_t version_;
  const bool forward_;
  const std::string end_;  // the bound towards which the cursor moves
  const std::unique_ptr<leveldb::Iterator> rows_;
  std::string step_start_;  // the key at which the current step began
  std::optional<std::string> next_empty_range_;
  bool valid_ = false;
  std::string_view key_;
};

}  // namespace stator::storage
