// PartitionUpkeep: what the leader of a partition does for it beside answering requests. Its tasks:
//
//   feed    marks of changed items to the partitions of the table's global indexes (index_feeder.h)
//   build   the items of before a new index, or of before the time to live, are read and put into it (index_builder.h)
//   sweep   items whose time to live has ended are deleted; in an index, tombstones that are old enough (expiry_sweeper.h)
//   split   a split that group 0 asks for is begun, with the places of builds for the new half (split_starter.h)
//   count   after a split, what each half holds is recounted (item_counter.h)
//   roll    a shard of the table's stream that has records and is old enough ends, and the next one begins (shard_roller.h)
//   settle  items that a transaction held for too long are freed, and old records forgotten (transaction_keeper.h)
//
// Settling, forgetting, sweeping, counting and building each have a track of their own, so none of them waits for another task's
// step or pause. The other tasks take turns on the main track.
// The lanes of a global table run beside these (lane_sender.h), as does the check that it is empty (empty_check.h).
//
// The leader owns this for one term (replica/upkeep.h), and other threads see only its port (upkeep_port.h). A step reads
// applied rows on a reader's thread and ends in a write to the partition's own log, so the next leader continues from there and
// misses nothing that is kept here. A track runs one step at a time, which has bounds of its own (docs/internals/bounds.md).
#pragma once

#include <memory>

#include "actors/replica/upkeep.h"
#include "actors/upkeep/empty_check.h"
#include "actors/upkeep/expiry_sweeper.h"
#include "actors/upkeep/index_builder.h"
#include "actors/upkeep/index_feeder.h"
#include "actors/upkeep/item_counter.h"
#include "actors/upkeep/lane_sender.h"
#include "actors/upkeep/shard_roller.h"
#include "actors/upkeep/split_starter.h"
#include "actors/upkeep/transaction_keeper.h"

namespace stator::actors {

class PartitionUpkeep final : public Upkeep {
 public:
  // All references outlive this.
  PartitionUpkeep(const UpkeepServices& services, model::PartitionId partition, cluster::Replica& replica, UpkeepPort& port);
  ~PartitionUpkeep() override;

  void observe(model::SpaceId space) override;
  void handle(UpkeepInput& input) override;
  bool has_stalled_backlog() const override { return feeder_.is_stalled() && port_.has_full_backlog(); }

 private:
  struct Track {
    bool running = false;       // a step is under way
    UpkeepTime paused_until{};  // after a step that failed
  };

  void receive(UpkeepTick);
  void receive(DesiredSplit& desired);
  void receive(AwaitIndexes& write) { feeder_.hold(std::move(write)); }
  void receive(Resume& resume) { resume.run(); }

  void follow_replica();
  void follow_replication();
  // Ends each input: starts what is due, and updates the port.
  void advance();
  // Starts the most urgent step that is due on each free track, and lowers `next_tick` to the time of the first that is not.
  void start_steps(UpkeepTime now, UpkeepTime& next_tick);
  // A failure pauses the whole track, or only sets `paused_until`.
  StepDone begin_step(Track& track, const char* name) { return begin_step(track, name, track.paused_until); }
  StepDone begin_step(Track& track, const char* name, UpkeepTime& paused_until);
  void publish_figures();
  void publish_report();

  cluster::Replica& replica_;
  UpkeepPort& port_;
  LedPartition partition_;
  IndexFeeder feeder_{partition_, replica_};
  IndexBuilder builder_{partition_, replica_, feeder_};
  ExpirySweeper sweeper_{partition_, replica_};
  SplitStarter splitter_{partition_, replica_};
  ItemCounter counter_{partition_, replica_};
  ShardRoller roller_{partition_, replica_};
  TransactionKeeper keeper_{partition_, replica_};
  std::unique_ptr<LaneSender> lanes_;  // null unless it is needed, as is the next
  std::unique_ptr<EmptyCheck> empty_check_;
  std::shared_ptr<void> vector_cache_;  // keeps the entries of a vector index in memory

  Track main_, settling_, forgetting_, sweeping_, counting_, building_;
  // The feed fails for as long as an index has no room, which must not hold up the marks of deletions.
  UpkeepTime feed_paused_until_;
  bool sweeps_turn_ = false;  // a cycle of marks is over
  bool has_report_ = false;   // in the port
};

}  // namespace stator::actors
