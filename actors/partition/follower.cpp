// The follower behaviour of a partition actor, which candidates and learners have too. It accepts replication, and may stand for
// election. It parks or refuses requests. The reads that a follower may serve go straight to the readers (partition_port.h).
#include <memory>
#include <utility>

#include "actors/partition/roles.h"
#include "actors/replica/replica_room.h"

namespace stator::actors {
namespace {

class Follower final : public Role {
 public:
  using Role::Role;

  void handle(Step& step, uint64_t now) { follow(driver_, step, now); }
  void handle(Campaign /*campaign*/, uint64_t now) { driver_.replica().campaign(now); }
};

// After a power loss, a start takes a lost end of the log for a torn write. The leader would never send those entries again.
void fail_for_lost_entries(ReplicaDriver& driver) {
  storage::Store& store = driver.services().store;
  const storage::Error lost{storage::ErrorCode::kLogDamaged, "The Raft log has lost entries that this node had acknowledged",
                            store.folder().log_path()};
  store.items().engine().stripe(0).tell_damage(lost);
  driver.fail(lost.text());
}

}  // namespace

void follow(ReplicaDriver& driver, Step& step, uint64_t now) {
  if (driver.has_failed()) return;
  const cluster::Replica& replica = driver.replica();
  const model::ReplicaId from = step.message.from;
  auto* append = std::get_if<raft::Append>(&step.message.body);
  raft::Index commit = append != nullptr ? append->commit : 0;
  if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&step.message.body)) commit = chunk->meta.index;
  // A heartbeat's commit index is never above what its receiver has acknowledged.
  const auto* heartbeat = std::get_if<raft::Heartbeat>(&step.message.body);
  const raft::Index acknowledged = heartbeat != nullptr && step.message.to == driver.address().replica ? heartbeat->commit : 0;
  ReplicaRoom* room = driver.services().room.get();
  if (append == nullptr || room == nullptr || room->admit(*append, replica.node().last_index()))
    driver.step(std::move(step.message), now);
  if (from != replica.leader()) return;
  if (acknowledged > replica.node().last_index()) return fail_for_lost_entries(driver);
  // A paused follower has no contact, so that it stops serving reads.
  driver.heard_from_leader(/*has_contact=*/room == nullptr || !room->is_paused(), commit);
}

std::unique_ptr<Role> become_follower(PartitionActor& self) {
  auto follower = std::make_unique<Follower>(self.driver());
  self.become([&self, &role = *follower](message::Drain) {
    return self.take_turn(
        [&](ReplicaInput& input, uint64_t now) { dispatch_input<FollowerTakes>(role, self.driver(), input, now); });
  });
  return follower;
}

}  // namespace stator::actors
