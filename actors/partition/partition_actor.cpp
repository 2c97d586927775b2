// The start of a partition actor, and the frame of its turns.
#include "actors/partition/partition_actor.h"

#include <utility>

#include "actors/partition/roles.h"
#include "actors/runtime/exceptions.h"

namespace stator::actors {

PartitionActor::behavior_type PartitionActor::make_behavior() {
  end_process_on_exception(*this);
  driver_->start([this](raft::Term term) { return term == 0 ? become_follower(*this) : become_leader(*this, term); });
  return behavior_type::make_empty_behavior();  // keeps the follower's
}

NoResponse PartitionActor::take_turn(const ReplicaDriver::InputHandler& handle) {
  return turns_.take(*this, [&](bool may_be_long) { return driver_->drain(handle, may_be_long); });
}

void spawn_partition_actor(const std::shared_ptr<TurnQueue>& workers, std::unique_ptr<ReplicaDriver> driver) {
  const std::shared_ptr<ReplicaMailbox> mailbox = driver->mailbox();
  // Group 0 tells the whole process of each new state, and some of its listeners write files.
  const bool may_block = !driver->address().partition;
  // Its first turn also initializes it, so thousands of replicas start in a few passes.
  PartitionProtocol actor = workers->system().spawn<PartitionActor, caf::lazy_init>(std::move(driver));
  mailbox->attach(std::make_shared<DrainWaker<PartitionProtocol>>(std::move(actor), workers, may_block));
}

}  // namespace stator::actors
