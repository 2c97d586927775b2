// CreateTokenTable: group 0 creates the table in which transactions claim their tokens (model::kTokenTableName), unless it
// exists. The first transaction with a token asks for it, so a cluster without transactions has no such partition. Pure.
#pragma once

#include "api/operations/shared/record_operation.h"
#include "api/typed_call.h"

namespace stator::api {

extern const RecordOperation kCreateTokenTable;

// Like CreateTable, it gets its response once the table's partition has a leader.
TypedCall create_token_table_call();

}  // namespace stator::api
