// RangeRewrite: makes LevelDB compact ranges of keys down to its last level, which drops their deleted rows.
//
// CompactRange() cannot be used: if a write fails while LevelDB 1.23 is at that, the process crashes. But LevelDB also compacts a
// table that reads have searched in vain often enough (a hundred times, or once for each 16 KiB of it) before they went on to
// another table. So the ranges are divided into pieces that are smaller than a table, and a key that no row has, a probe, is read
// at the ends of each piece until that starts no more compactions.
//
// Rows and their deletions can be in one table with none below it, which no read searches in vain. So the keys on both sides of
// each probe are deleted first. Those deletions sink through every table that spans the probe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/engine/striped_engine.h"

namespace stator::storage {

// For one thread. It works in short steps, so that the caller can pace it or abandon it.
class RangeRewrite {
 public:
  struct Range {
    std::string from;
    std::string to;
  };
  enum class Deleted : uint8_t { kSome, kAll };  // of the rows in the ranges
  enum class Progress : uint8_t {
    kMore,
    kWaiting,  // for a snapshot that may still see the deleted rows, or for room on the disk
    kDone,
    kFailed,  // a read or a write
  };

  // Frees what was deleted in `engine` before this call. The engine outlives this.
  RangeRewrite(StripedEngine& engine, std::vector<Range> ranges, Deleted deleted = Deleted::kSome);
  // The same for the tables of one stripe that have entries from the key `first` to the key `last`, however few.
  RangeRewrite(StripedEngine& engine, size_t stripe, std::string first, std::string last);

  Progress step();
  // Whether the last step waited for room on the disk.
  bool lacks_room() const { return lacks_room_; }
  // What the ranges take in tables now.
  uint64_t bytes() const;

 private:
  enum class Phase : uint8_t { kFlush, kDivide, kProbe };
  struct Piece {
    size_t stripe = 0;
    Range keys;
    uint64_t bytes_max = 0;  // it is halved while it is larger
    bool required = false;   // it is probed even if its size is 0, as that of a part of a block is
  };
  StripeRange stripes() const;
  bool awaits_snapshots();
  bool has_room() const;
  Progress flush();
  void divide_some();
  Progress cover();
  Progress probe();
  std::string key_near(const std::string& key, char last) const;

  StripedEngine& engine_;
  const std::vector<Range> ranges_;
  const Deleted deleted_;
  const uint64_t epoch_;     // of snapshots, at the start
  const std::string nonce_;  // part of every key that is read or deleted here
  std::optional<size_t> only_stripe_;
  Phase phase_ = Phase::kFlush;
  bool lacks_room_ = false;
  std::vector<Piece> undivided_;
  std::vector<Piece> pieces_;  // the last one is probed next
  int rounds_ = 0;             // of probing that one
};

}  // namespace stator::storage
