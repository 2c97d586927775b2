// IndexBuilder: reads the items of before a new index, or of before the time to live, in pieces, and puts them into it. Writes of
// the same time leave marks; whichever of the two comes last, the entry with the newer version stays. Pieces are paid from the
// node's budget, except for as much as the partition grows meanwhile (cluster/items/build_allowance.h).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "actors/upkeep/index_feeder.h"
#include "actors/upkeep/upkeep_task.h"
#include "cluster/items/build_allowance.h"
#include "cluster/items/build_place.h"

namespace stator::actors {

// An index, or one enabling of the time to live.
struct BuildTarget {
  uint16_t number = 0;      // of the index; 0 for the time to live
  uint64_t generation = 0;  // when the time to live was enabled
  auto operator<=>(const BuildTarget&) const = default;
};

struct BuildPiece;

class IndexBuilder : public UpkeepTask {
 public:
  // `feeder` outlives this.
  IndexBuilder(const LedPartition& partition, const cluster::Replica& replica, IndexFeeder& feeder)
      : UpkeepTask(partition, replica), feeder_(feeder) {}

  // The replica serves from now on.
  void begin();
  void observe();
  // Whether an index of the table can be read, or may be so as soon as what waits is settled.
  bool shows_writes() const;
  // UpkeepPort::build_remaining().
  uint64_t remaining() const;
  // Lists a build that cannot go on among the node's waiting work, or removes it from there.
  void update_wait();

  UpkeepTime due() const { return unbuilt() ? next_try_ : kNeverDue; }
  // Whether the node's budget or the allowance covers the next piece. If not, the leader gets a turn as soon as the budget does.
  bool may_start();
  // Builds the next piece, or reports that none is left.
  void build(StepDone done);

 private:
  struct Refusal {
    uint16_t index = 0;
    api::Error error;
  };

  bool is_unreported(const model::GlobalIndex& index) const;
  bool has_read_all(uint16_t number) const;
  std::optional<BuildTarget> unbuilt() const;
  std::optional<std::string> cause_of_wait(const model::GlobalIndex& index) const;
  os::WorkUnits growth() const { return os::units_to_read(machine().added().items, machine().added().bytes); }
  void store_place(BuildPiece piece, const StepDone& done);
  void report_begun(uint16_t number);
  // False if it has to be tried again later.
  bool finish(BuildTarget target, const cluster::BuildPlace& place);

  IndexFeeder& feeder_;
  os::Pacer pacer_{services_.background, os::BackgroundClass::kJob};
  cluster::BuildAllowance allowance_;
  os::WorkWait wait_{services_.waits};
  std::optional<Refusal> refusal_;                  // of the last piece
  UpkeepTime next_try_ = kDueNow;                   // later if group 0 did not accept that an index is built
  bool reporting_begun_ = false;                    // group 0 has not answered yet that it knows of the first piece
  std::map<uint16_t, cluster::BuildPlace> builds_;  // of indexes, as known here
  raft::Index build_written_ = 0;                   // the last entry of before answers waited for the index that was made last
  std::set<BuildTarget> built_;                     // nothing is left to do for these, unless the report to group 0 fails
};

}  // namespace stator::actors
