// RangeRewrite: makes LevelDB compact ranges of keys down to its last level, which drops their deleted rows.
//
// CompactRange() cannot be used: if a write fails while LevelDB 1.23 is at that, the process crashes. But LevelDB also compacts a
// table that reads have searched in vain often enough (a hundred times, or once for each 16 KiB of it) before they went on to
// another table. So the ranges are divided into pieces that are smaller than a table, and a key that no row has, a probe, is read
// at the ends of each piece until that starts no more compactions.
//
// Rows and their deletions can be in one table with none below it, which no read searches in vain. So the keys on both sides of
// each probe are deleted first. Those deletions sink through every table that spans the probe.
//
// Ranges that nobody will read again need no deletion of each row. The tables that lie wholly in them are discarded: compactions
// take them for empty ones (DatabaseEnv::discard_table), and each gets a probe. No file is changed, so a crash only ends that
// work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/engine/striped_engine.h"

namespace stator::storage {

// For one thread. It works in short steps, so that the caller can pace it or abandon it.
class RangeRewrite {
 public:
  using Range = StoredRange;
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
  // Sees the tables just before they are discarded, and may refuse.
  using Confirm = std::function<bool(std::span<const Engine::Table>)>;
  // Discards the tables that lie wholly in `unused`, if there are enough to be worth it. Any rows of those ranges may remain,
  // also deleted ones. It does not begin if the disk lacks room. REQUIRES: `engine` has the writes that made the ranges unused.
  RangeRewrite(StripedEngine& engine, std::vector<Range> unused, Confirm confirm);

  Progress step();
  // False once a step has returned kDone or kFailed.
  bool is_running() const { return phase_ != Phase::kEnded; }
  bool has_discarded() const { return discard_passes_ != 0; }
  // Whether the last step waited for room on the disk.
  bool lacks_room() const { return lacks_room_; }
  // What the ranges take in tables now.
  uint64_t bytes() const;

 private:
  enum class Phase : uint8_t { kSurvey, kFlush, kDivide, kProbe, kEnded };
  struct Piece {
    size_t stripe = 0;
    Range keys;
    uint64_t bytes_max = 0;  // it is halved while it is larger
    bool required = false;   // it is probed even if its size is 0, as that of a part of a block is
    std::string table = {};  // the discarded one, if the piece is for that
  };
  StripeRange stripes() const;
  Progress advance();
  bool awaits_snapshots() const;
  bool has_room() const;
  Progress flush();
  void divide_some();
  std::vector<Engine::Table> tables_to_discard(size_t stripe) const;
  Progress survey();
  Progress discard_tables();
  Progress cover();
  Progress probe();
  Progress finish();
  std::string key_near(const std::string& key, char last) const;

  StripedEngine& engine_;
  const std::vector<Range> ranges_;
  const Deleted deleted_;
  Confirm confirm_;               // null unless tables are discarded
  const uint64_t next_snapshot_;  // at the start
  const std::string nonce_;       // part of every key that is read or deleted here
  std::optional<size_t> only_stripe_;
  Phase phase_ = Phase::kFlush;
  bool lacks_room_ = false;
  std::vector<Piece> undivided_;
  std::vector<Piece> pieces_;  // the last one is probed next
  int rounds_ = 0;             // of probing that one
  int discard_passes_ = 0;
};

}  // namespace stator::storage
