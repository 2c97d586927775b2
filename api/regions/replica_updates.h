// ReplicaUpdates of UpdateTable: one replica is created, updated, deleted or disassociated, or all other members of a strongly
// consistent table are created or deleted. Here only the definition changes; the regions follow it. Source:
// API_ReplicationGroupUpdate. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/error.h"
#include "api/json.h"
#include "api/regions/definition.h"

namespace stator::api {

struct ReplicaUpdate {
  enum class Action : uint8_t { kCreate, kUpdate, kDelete, kDisassociate };
  Action action = Action::kUpdate;
  std::string region;
  ReplicaOverrides overrides;  // kCreate, kUpdate
  bool witness = false;        // it is from GlobalTableWitnessUpdates
};

struct ReplicaUpdates {
  std::vector<ReplicaUpdate> actions;             // of one kind and in different regions; the witness is last
  std::optional<model::Consistency> consistency;  // MultiRegionConsistency
  bool empty() const { return actions.empty(); }
  bool strong() const { return consistency == model::Consistency::kStrong; }
};

// Empty if the request has no ReplicaUpdates. REQUIRES: the body fits UpdateTable's shape.
Result<ReplicaUpdates> read_replica_updates(const json::Value& body);

// The definition that a table without replicas would have in `region`. A table that was global keeps its number and counter.
Definition sole_definition(const model::Table& table, std::string_view region, uint64_t id, uint64_t epoch);

// Checks the update against this region's definition. If it is valid, the error is needs_agreement().
Error check_replica_updates(const TableView& tables, const model::Table& table, const ReplicaUpdates& updates, model::Stamp now);
// Once the members agree. `table` is this region's, and gets a stream if eventual consistency needs one. The caller
// replaces the epoch.
Result<void> apply_replica_updates(const TableView& tables, const ReplicaUpdates& updates, std::string_view region,
                                   model::Stamp now, model::Table& table, Definition& definition);
// Marks a member as leaving. Refused unless another member is active, so that a complete replica always remains.
Result<void> begin_leaving(std::string_view region, bool keeps_table, Definition& definition);

}  // namespace stator::api
