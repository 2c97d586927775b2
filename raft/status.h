// What a Node (node.h) reports about itself. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "raft/ready.h"

namespace stator::raft {

// For metrics, the balancer and the log's retention.
struct PeerStatus {
  enum class State : uint8_t { kProbe = 1, kReplicate, kSnapshot };
  ReplicaId replica;
  bool voter = false;
  State state = State::kProbe;
  Index match = 0;      // known to be stored there
  Index next = 0;       // sent up to before this
  bool active = false;  // has responded since the last quorum check
};

struct Status {
  SoftState soft;
  Index first = 0;  // the first index in the log (compacted_index + 1)
  Index last = 0;
  Index persisted = 0;  // synced here up to this
  Index commit = 0;     // known to be committed
  Index applied = 0;
  size_t cached_bytes = 0;          // of entries in memory
  size_t uncommitted_bytes = 0;     // leader only
  ReplicaId transferring_to;        // leader only
  bool own_term_committed = false;  // leader only: reads and membership changes are open
  std::vector<PeerStatus> peers;    // leader only; without self
};

// The numbers of a leader's newest rounds of read confirmation (read_index.h).
struct ReadRounds {
  uint64_t begun = 0;
  uint64_t confirmed = 0;
};

}  // namespace stator::raft
