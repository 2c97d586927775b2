// The properties that each operation declares in the registry. The layers above ask for these instead of naming operations. Pure.
#pragma once

#include "api/operation.h"
#include "model/assert.h"
#include "model/work.h"

namespace stator::api {

// A field without a default: an initializer that leaves it out does not compile.
template <class T>
class Declared {
 public:
  constexpr Declared(T value) : value_(value) {}   // NOLINT(google-explicit-constructor)
  constexpr operator T() const { return value_; }  // NOLINT(google-explicit-constructor)

 private:
  T value_;
};

// What the leader of a table's partition does with a request (actors/partition/partition_server.h). For a write, it also selects
// the kind of command (cluster/log/action.h).
enum class PartitionTask : uint8_t {
  kNone,        // it reaches no such partition
  kItems,       // an ordinary read, or a client's write
  kFencedRead,  // a read that waits for every entry with an earlier timestamp
  kSyncedRead,  // a read that always waits for the other regions of a strongly consistent table
  kSearch,
  kTransactionStep,
  kIndexWrite,
  kReplicatedWrite,
  kExpiry,
  kLoad,
  kBulkWindow,
  kJournal,    // a step of a strongly consistent table's journal
  kVoterCall,  // passed on to the voter of that journal
};

// In which tables an operation may use items although their state forbids that to clients (api/operations/shared/table_state.h).
enum class StateExemption : uint8_t {
  kNone,
  kUnlessRestoring,  // any that is not being restored, even if it is locked or hidden
  kUnlockedReplica,  // a replica of a global table, even a new one, unless its key is disabled
  kLoadTarget,       // one that is being restored, or that holds an index
};

// How an operation on tables relates to the statuses CREATING, UPDATING and DELETING.
enum class StatusRole : uint8_t {
  kNone,
  kShows,       // it reports the status
  kCreates,     // it makes a table that is CREATING
  kChanges,     // it sets a status, and is refused until the previous one has ended
  kNeedsTable,  // it is refused while the table is CREATING or DELETING
};

struct OperationProperties {
  Declared<PartitionTask> task;
  Declared<model::WorkClass> work;
  // It is dropped once its deadline has passed or its client has left.
  Declared<bool> droppable;
  // It is no part of DynamoDB's API, so it does not wait for other regions.
  Declared<bool> internal;
  Declared<StateExemption> exemption;
  Declared<StatusRole> status_role;
  // It always changes something that each replica of a global table has for itself, so it must be signed for this region.
  Declared<bool> regional;
  // It may change a global table's definition, once the regions have agreed (api/regions/proposal.h).
  Declared<bool> agreed;
  // Background work slows down while such requests are late.
  Declared<bool> counts_as_client;
  // Contributor Insights count its keys.
  Declared<bool> counts_keys;
  // Its writes are refused when the table's throughput is used up.
  Declared<bool> throttled;
  // Replicas recognize a repeated write by its request id, rather than by a version or a lock.
  Declared<bool> remembered;
};

// An operation that wraps a registered one, under the same name, has its properties. Returns null for any other.
const OperationProperties* find_properties(const Operation& operation);

// Searches the registry only at the first call for an operation. REQUIRES: find_properties(operation) is not null.
inline const OperationProperties& properties_of(const Operation& operation) {
  // The properties are constants, so the pointer needs no ordering.
  const OperationProperties* properties = operation.cached_properties_.load(std::memory_order_relaxed);
  if (properties == nullptr) [[unlikely]] {
    properties = find_properties(operation);
    STATOR_ASSERT(properties != nullptr, "every operation is in the registry");
    operation.cached_properties_.store(properties, std::memory_order_relaxed);
  }
  return *properties;
}

}  // namespace stator::api
