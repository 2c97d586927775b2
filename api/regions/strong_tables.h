// The life of a strongly consistent table's definition: what may become one, its phases, and what it refuses
// (docs/internals/regions.md). Pure.
//
//   plain ──UpdateTable──▶ preparing ──empty──▶ running ──UpdateTable──▶ dissolving ──final entry──▶ plain
//                              └──not empty, or a region is lost──▶ plain
#pragma once

#include <string_view>

#include "api/error.h"
#include "api/regions/definition.h"
#include "api/regions/replica_updates.h"

namespace stator::api {

// Makes the definition of a table without replicas a strong one, to which the caller adds the other members.
Result<void> begin_strong(const model::Table& table, Definition& definition);
// The source has found the table empty. `base` is at least every stamp that the table has.
void start_journal(model::Stamp base, Definition& definition);
// Refused unless `updates` delete all members but `region`.
Result<void> begin_dissolving(const ReplicaUpdates& updates, std::string_view region, Definition& definition);
// After members were removed. One that is alone has a plain table, and one that has only the witness left dissolves it.
void follow_removals(Definition& definition);

// Whether the member has, or will have, every item. Only those remove others: a witness, and a replica of a table that is being
// prepared, just give up when none of them is left.
bool holds_strong_items(const Replica& member);

// `feature` is the subject with its verb: "Time To Live is".
Failure not_for_strong_tables(std::string_view feature);
Failure strong_table_not_empty(std::string_view table);
Failure no_strong_transactions();
Failure lone_strong_deletion();
Failure not_a_witness(std::string_view region);

}  // namespace stator::api
