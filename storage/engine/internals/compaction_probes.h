// CompactionProbes: makes LevelDB compact the tables at chosen keys, down to its last level.
//
// CompactRange() cannot be used: if a write fails while LevelDB 1.23 is at that, the process crashes. But LevelDB also compacts a
// table that reads have searched in vain often enough (a hundred times, or once for each 16 KiB of it) before they went on to
// another table. So a key that no row has, a probe, is read at the ends of each piece until that starts no more compactions.
//
// Rows and their deletions can be in one table with none below it, which no read searches in vain. So the keys on both sides of
// each probe are deleted first. Those deletions sink through every table that spans the probe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "storage/engine/striped_engine.h"

namespace stator::storage {

// For one thread.
class CompactionProbes {
 public:
  struct Piece {
    size_t stripe = 0;
    StoredRange keys;
    bool required = false;   // it is probed without being measured; others are skipped once they are empty
    std::string table = {};  // one with discarded blocks; the piece is skipped once that is gone
  };

  // The engine outlives this.
  explicit CompactionProbes(StripedEngine& engine);

  void add(Piece piece) { pieces_.push_back(std::move(piece)); }
  bool empty() const { return pieces_.empty(); }
  // Deletes the keys beside all probes, which are in `stripes`. Call it between add() and probe(). False: the engine has failed.
  bool cover(StripeRange stripes);
  // Probes the last piece once, and removes it if it is finished. False: a read or a write has failed.
  bool probe();

 private:
  bool keep_within_spaces();
  bool probe_last_piece();
  std::string key_near(const std::string& key, char last) const;

  StripedEngine& engine_;
  const std::string nonce_;  // part of every key that is read or deleted here
  std::vector<Piece> pieces_;
  StripeRange covered_;
  int rounds_ = 0;  // of probing the last piece
};

// What the ranges take in the tables of `database`, which is one stripe or all of them. LevelDB visits all its files for this.
template <class Database>
uint64_t bytes_of_ranges(const Database& database, const std::vector<StoredRange>& ranges) {
  uint64_t bytes = 0;
  for (const StoredRange& range : ranges) bytes += database.approximate_bytes(range.from, range.to);
  return bytes;
}

}  // namespace stator::storage
