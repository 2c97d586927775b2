// TableDiscard: frees ranges of keys that nobody will read again, without a deletion of each row.
//
// The blocks of table files that lie wholly in those ranges are discarded (discarded_blocks.h), and each of their files gets a
// probe (compaction_probes.h). So its compactions need room only for the other rows. No file is changed, and a crash only ends
// that work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "storage/engine/internals/compaction_probes.h"
#include "storage/engine/internals/discarded_blocks.h"
#include "storage/engine/striped_engine.h"

namespace stator::storage {

// For one thread. It works in short steps, so that the caller can pace it or abandon it.
class TableDiscard {
 public:
  struct Unused {
    std::vector<StoredRange> ranges;
    // Sees the parts of these ranges just before they are discarded, and may refuse them.
    std::function<bool(std::span<const TablePart>)> confirm;
  };
  // A discard also compacts the upper levels of a stripe. Where that has less, deleting the rows is cheaper.
  static constexpr uint64_t kWorthwhileBytes = uint64_t{4} << 20U;

  // Discards `unused` in the stripes that have at least `stripe_bytes_min` of it. Any rows of those ranges may remain, also
  // deleted ones. REQUIRES: the ranges do not overlap, and no snapshot reads them; `engine` has the writes that made them unused,
  // and outlives this.
  TableDiscard(StripedEngine& engine, std::vector<Unused> unused, uint64_t stripe_bytes_min);

  void step();
  // False once it has finished, failed or run out of room.
  [[nodiscard]] bool is_running() const { return phase_ != Phase::kEnded && !lacks_room(); }
  // It has stopped because a compaction might not fit on the disk. A later discard of the same ranges continues its work.
  [[nodiscard]] bool lacks_room() const { return phase_ == Phase::kLacksRoom; }
  [[nodiscard]] bool has_discarded() const { return passes_ != 0; }

 private:
  enum class Phase : uint8_t { kDiscard, kProbe, kLacksRoom, kEnded };
  struct StripeSurvey {
    std::vector<std::vector<TablePart>> parts;  // in the order of unused_
    uint64_t bytes = 0;
  };
  [[nodiscard]] StripeSurvey survey(size_t stripe) const;
  void discard_parts(size_t stripe, const StripeSurvey& found);
  bool has_room(const std::function<uint64_t(size_t stripe)>& dead_bytes);
  bool has_room();
  // These return the next phase.
  Phase discard();
  Phase probe();

  StripedEngine& engine_;
  const std::vector<Unused> unused_;
  const uint64_t stripe_bytes_min_;
  Phase phase_ = Phase::kDiscard;
  CompactionProbes probes_;
  int passes_ = 0;
  bool has_emptied_cache_ = false;
};

}  // namespace stator::storage
