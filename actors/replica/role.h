// Role: what a replica does and owns only as a follower, or only for one term as the leader (partition/follower.cpp and
// leader.cpp). Its inputs come from the actor's behaviour. Through this interface, the driver tells it what follows from them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "actors/replica/commit_wait.h"
#include "actors/replica/replica_input.h"

namespace stator::actors {

class ReplicaDriver;

// Requests that came before the only voter serves wait here; more are refused (docs/internals/bounds.md). In a group of several
// it may be another one that will lead: there requests wait at the router.
inline constexpr size_t kParkedCallsMax = 10'000;

class Role {
 public:
  explicit Role(ReplicaDriver& driver) : driver_(driver) {}
  // What a role still holds goes back to the mailbox, for the next one.
  virtual ~Role();
  Role(const Role&) = delete;
  Role& operator=(const Role&) = delete;

  // Takes an input that the replica cannot use now. A request may be parked, and anything else is refused.
  void decline(ReplicaInput input);

  // The replica has applied entries, or has begun or ceased to serve.
  virtual void observe() {}
  // It serves, and the outputs that said so have been carried out.
  virtual void begin_serving(uint64_t /*now*/) {}
  virtual void end_turn();
  // Null unless it leads.
  virtual CommitWait* commit_wait() { return nullptr; }

 protected:
  ReplicaDriver& driver_;
  std::deque<ReplicaInput> parked_;
};

}  // namespace stator::actors
