// MemoryShares: the bytes that a node may hold for each purpose (docs/internals/bounds.md). server/settings/resource_plan.h
// derives them from --memory; the defaults are for nodes in tests. A plain value.
#pragma once

#include <cstdint>

namespace stator::actors {

struct MemoryShares {
  static constexpr uint64_t kDefaultBytes = uint64_t{160} << 20U;

  uint64_t requests = kDefaultBytes;     // of clients and other nodes, with the items that they load, lock and return
  uint64_t writes = kDefaultBytes;       // evaluated by leaders, and not applied yet
  uint64_t replication = kDefaultBytes;  // received by followers, and not applied yet
  uint64_t catch_up = kDefaultBytes;     // read from the log for a replica that is behind
  uint64_t log_cache = kDefaultBytes;
  uint64_t retries = kDefaultBytes;         // remembered requests and their outcomes
  uint64_t link = kDefaultBytes;            // waiting to be sent to peers
  uint64_t indexes = kDefaultBytes;         // on their way to global indexes
  uint64_t regions = kDefaultBytes;         // on their way to other regions
  uint64_t background = 8 * kDefaultBytes;  // archive jobs, triggers and journals; they also use what `vectors` leaves
  uint64_t vectors = 0;                     // enforced by the vector caches
  uint64_t storage = 0;                     // enforced by the sizes of LevelDB's buffers
  uint64_t other = 0;                       // not counted: code, stacks, metadata, idle replicas, and what the allocator keeps
  uint64_t excess = 0;                      // by how much the total exceeds the memory of a small node

  uint64_t total() const {
    return requests + writes + replication + catch_up + log_cache + retries + link + indexes + regions + background + vectors +
           storage + other;
  }
};

}  // namespace stator::actors
