// TableDiscard: frees ranges of keys that nobody will read again, without a deletion of each row.
//
// The tables that lie wholly in them are discarded: compactions take them for empty ones (DatabaseEnv::discard_table), and each
// gets a probe (compaction_probes.h). No file is changed, so a crash only ends that work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "storage/engine/compaction_probes.h"
#include "storage/engine/striped_engine.h"

namespace stator::storage {

// For one thread. It works in short steps, so that the caller can pace it or abandon it.
class TableDiscard {
 public:
  // Sees the tables just before they are discarded, and may refuse.
  using Confirm = std::function<bool(std::span<const Engine::Table>)>;
  // Discards the tables that lie wholly in `unused`, if there are enough to be worth it. Any rows of those ranges may remain,
  // also deleted ones. It does not begin if the disk lacks room. REQUIRES: `engine` has the writes that made the ranges unused,
  // and outlives this.
  TableDiscard(StripedEngine& engine, std::vector<StoredRange> unused, Confirm confirm);

  void step();
  // False once it has finished or failed.
  bool is_running() const { return phase_ != Phase::kEnded; }
  bool has_discarded() const { return passes_ != 0; }

 private:
  enum class Phase : uint8_t { kSurvey, kAwaitReaders, kDiscard, kProbe, kEnded };
  // These return the next phase.
  Phase advance();
  Phase survey();
  Phase discard();
  Phase probe();
  std::vector<Engine::Table> tables_to_discard(size_t stripe) const;
  bool has_readers() const;

  StripedEngine& engine_;
  const std::vector<StoredRange> ranges_;
  const Confirm confirm_;
  const uint64_t next_snapshot_;  // at the start
  Phase phase_ = Phase::kSurvey;
  std::vector<std::vector<Engine::Table>> surveyed_;  // by stripe
  CompactionProbes probes_;
  int passes_ = 0;
};

}  // namespace stator::storage
