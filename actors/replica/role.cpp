// The requests that wait until the replica serves.
#include "actors/replica/role.h"

#include <utility>

#include "actors/replica/replica_driver.h"

namespace stator::actors {

Role::~Role() {
  for (ReplicaInput& input : parked_) driver_.mailbox()->push(std::move(input));
}

// Without a leader a request waits for one: the SDKs' own retries are too short for it (docs/internals/protocols.md, protocol
// 15). The gateway's deadline ends what waits too long.
void Role::decline(ReplicaInput input) {
  const bool is_request = std::holds_alternative<WriteCall>(input) || std::holds_alternative<ReadCall>(input) ||
                          std::holds_alternative<MetadataCall>(input);
  const std::vector<model::ReplicaId>& voters = driver_.replica().node().membership().voters;
  const bool alone = voters.size() == 1 && voters.front() == driver_.address().replica;
  if (!is_request || !alone || driver_.has_failed() || parked_.size() >= kParkedCallsMax) return refuse(std::move(input));
  parked_.push_back(std::move(input));
}

void Role::end_turn() {
  if (!driver_.has_failed()) return;
  for (ReplicaInput& input : std::exchange(parked_, {})) refuse(std::move(input));
}

}  // namespace stator::actors
