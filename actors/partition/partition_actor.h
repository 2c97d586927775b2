// The partition actor carries one replica, of a partition or of group 0. It has two behaviours, and Raft decides between them:
//
//   follower ──BecameLeader──▶ leader      a leader is registered for the ticks of its upkeep
//            ◀──SteppedDown───
//
// In both, Drain runs the replica's driver, or a pass over all replicas that have input (turn_queue.h). Since other threads may
// run a replica's turn, role changes arrive as messages of their own. For the same reason the leader's state, and the inputs that
// only a leader accepts, are with the driver (leader_role.h).
#pragma once

#include <functional>
#include <memory>

#include "actors/replica/replica_driver.h"
#include "actors/replica/turn_queue.h"
#include "actors/runtime/actor_system.h"

namespace stator::actors {

// Called on the actor's thread when it enters the leader behaviour. The result is destroyed when it steps down or exits.
using BeginTerm = std::function<std::shared_ptr<void>()>;

// Spawns the actor and attaches it to the mailbox. The driver ends with the actor.
void spawn_partition_actor(caf::actor_system& system, std::shared_ptr<ReplicaMailbox> mailbox,
                           std::unique_ptr<ReplicaDriver> driver, std::shared_ptr<TurnQueue> queue, BeginTerm begin_term = {});

}  // namespace stator::actors
