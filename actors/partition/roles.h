// The partition actor as its two behaviours see it. Private to them.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <variant>

#include "actors/replica/replica_driver.h"
#include "actors/replica/role.h"
#include "actors/replica/turns.h"
#include "actors/runtime/protocol.h"

namespace stator::actors {

class PartitionActor final : public PartitionProtocol::base {
 public:
  PartitionActor(caf::actor_config& config, std::unique_ptr<ReplicaDriver> driver)
      : PartitionProtocol::base(config), driver_(std::move(driver)) {}

  const char* name() const override { return "partition"; }
  void on_exit() override { driver_.reset(); }

  ReplicaDriver& driver() { return *driver_; }
  // Handles a Drain. `handle(input, now)` gets each input of the batch. The role changes only after the last of them.
  NoResponse take_turn(const ReplicaDriver::InputHandler& handle);

 protected:
  behavior_type make_behavior() override;

 private:
  std::unique_ptr<ReplicaDriver> driver_;
  Turns turns_;
};

// Each changes the actor's behaviour, and returns the state of the new one. The driver keeps that until the next change.
std::unique_ptr<Role> become_follower(PartitionActor& self);
std::unique_ptr<Role> become_leader(PartitionActor& self, raft::Term term);

// A follower's handling of a message from another replica. A leader uses it for the messages of a later term, which depose it.
void follow(ReplicaDriver& driver, Step& step, uint64_t now);

// Gives an input to whoever takes it by the lists in protocol.h.
template <class Takes, class ThisRole>
void dispatch_input(ThisRole& role, ReplicaDriver& driver, ReplicaInput& input, uint64_t now) {
  const auto give = [&]<class Kind>(Kind& kind) {
    if constexpr (Takes::template kHas<Kind>) {
      role.handle(kind, now);
    } else if constexpr (BothRolesTake::kHas<Kind>) {
      driver.handle(kind, now);
    } else {
      static_assert(LeaderTakes::kHas<Kind> || FollowerTakes::kHas<Kind>, "protocol.h lists every input");
      role.decline(std::move(kind));
    }
  };
  std::visit(give, input);
}

}  // namespace stator::actors
