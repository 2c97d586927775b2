// The partition actor is one replica, of a partition or of group 0. Its state is the replica's driver, and it has two behaviours,
// in follower.cpp and leader.cpp. The turn in which Raft changes the role calls become():
//
//   follower ── wins an election ──▶ leader
//            ◀── its term ends ─────
#pragma once

#include <memory>

#include "actors/replica/replica_driver.h"
#include "actors/replica/turn_queue.h"

namespace stator::actors {

// Spawns the actor and attaches it to the driver's mailbox. The driver ends with the actor.
void spawn_partition_actor(const std::shared_ptr<TurnQueue>& workers, std::unique_ptr<ReplicaDriver> driver);

}  // namespace stator::actors
