// Violation: why a replica has dropped a message that no correct peer sends. The core cannot log, so its owner does. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace stator::raft {

enum class Violation : uint8_t { kNone, kSecondLeader, kDamagedEntries };

// Completes a sentence whose subject is the sender. REQUIRES: violation != kNone.
constexpr std::string_view describe_violation(Violation violation) {
  if (violation == Violation::kSecondLeader)
    return "claims a term that has another leader; check whether a node runs twice, or from an old copy of its data folder";
  return "sends damaged log entries; check the memory and the disk of its node";
}

}  // namespace stator::raft
