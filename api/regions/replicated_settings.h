// How a region's table follows a definition. model/table_fields.h says which settings are replicated, and which are only
// inherited: a new replica or index starts with the source's, and each region changes its own. Read capacity is inherited. Pure.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "api/answer.h"
#include "api/regions/definition.h"

namespace stator::api {

// The replicated and the inherited settings, in a table that has nothing else.
model::Table settings_of(const model::Table& table);

// The refusal of a change that all members have to agree on first. A node that gets it proposes the request to them.
Failure needs_agreement();
bool is_needs_agreement(const Error& error);
// Group 0's check of every change of tables: only a step of the agreement, which also writes the table's promise, may change
// replicated settings, delete a replica, or use a reserved name.
Result<void> check_agreed(const TableView& tables, const Effects& effects);

// Makes `table`, this region's replica, follow `next`. `previous` is the definition that it followed so far; null for a new
// replica, whose `table` is empty. Changes of scalable targets are appended to `documents`.
// REQUIRES: `region` is a member of `next`.
void follow_definition(const TableView& tables, const Definition* previous, const Definition& next, std::string_view region,
                       model::Stamp now, model::Table& table, std::vector<model::DocumentChange>& documents);

// Sets each write capacity to the highest that any region has scaled it to.
void follow_scaled_writes(const std::vector<ScaledWrites>& scaled, model::Table& table);
// Auto scaling has chosen `units` for a write capacity of a global table. This needs no agreement, so it works during an outage.
// An Answer if the region had chosen that before.
Evaluation scale_global_writes(const TableView& tables, const model::Table& table, std::string_view index, uint64_t units);

}  // namespace stator::api
