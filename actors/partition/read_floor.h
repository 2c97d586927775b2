// ReadFloor: an index in a partition's log that is at or above every write to it that this node has acknowledged. Thread-safe.
//
// A default read is served by a replica that has applied the floor, or else by a leader that confirms its leadership as for a
// consistent read (docs/internals/protocols.md, protocol 12). The floor is not stored, so it is unknown after a start, until the
// first confirmed read has returned.
#pragma once

#include <atomic>
#include <cstdint>

#include "raft/entry.h"

namespace stator::actors {

class ReadFloor {
 public:
  static constexpr raft::Index kUnknown = 0;

  raft::Index get() const { return confirmed_epoch_ == epoch_ ? index_.load() : kUnknown; }

  // A replica had applied this index when it responded. Call it before the response goes to the client.
  void raise(raft::Index applied) { raise_to(index_, applied); }

  // A confirmed read covers the writes that were acknowledged before it began. So take the epoch before the read is sent, and
  // pass it to confirm() after its response has raised the floor.
  uint64_t epoch() const { return epoch_; }
  void confirm(uint64_t epoch) { raise_to(confirmed_epoch_, epoch); }

  // This node is about to acknowledge a write whose index it does not know.
  void forget() { ++epoch_; }

 private:
  static void raise_to(std::atomic<uint64_t>& value, uint64_t least) {
    uint64_t current = value;
    while (current < least && !value.compare_exchange_weak(current, least)) {
    }
  }

  std::atomic<raft::Index> index_{kUnknown};
  std::atomic<uint64_t> epoch_{1};
  std::atomic<uint64_t> confirmed_epoch_{0};
};

}  // namespace stator::actors
