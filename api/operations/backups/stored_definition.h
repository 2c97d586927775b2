// A table's definition as an archive has it: whether it is intact, and the new table that is made from it. Pure.
#pragma once

#include "api/error.h"
#include "model/table.h"

namespace stator::api {

// Checks what the server relies on: names, the structure of keys and indexes, and bounds. It does not apply the rules of
// CreateTable, because UpdateTable leads to definitions that CreateTable refuses.
Result<void> check_stored_definition(const model::Table& table);

// The keys, indexes and settings of `stored`, without a name and without its state in the cluster that it came from.
// Its stream begins at `now`.
model::Table recreated_table(const model::Table& stored, model::Stamp now);

}  // namespace stator::api
