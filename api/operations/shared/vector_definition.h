// Reads and checks the vector indexes of CreateTable, UpdateTable and restores. Pure.
#pragma once

#include <span>
#include <vector>

#include "api/error.h"
#include "api/json.h"
#include "api/operations/shared/index_definition.h"
#include "model/table.h"

namespace stator::api {

// In these three, `index` has to fit the shape VectorIndex or CreateVectorIndexAction.
std::vector<KeyElement> read_search_schema(const json::Value& index);
// Leaves the filters empty, because their types are defined elsewhere.
Result<model::VectorSpec> read_vector_spec(const json::Value& index);
// `definitions` are those of the same request. The index has no number yet.
Result<model::GlobalIndex> read_vector_index(const json::Value& index, std::span<const model::KeyAttribute> definitions);

// Reads the member VectorIndexes of CreateTable.
Result<std::vector<model::GlobalIndex>> read_vector_indexes(const json::Value& body,
                                                            std::span<const model::KeyAttribute> definitions);
// Adds them to a new table that has its billing mode and its other indexes. Restored indexes keep their numbers.
Result<void> add_vector_indexes(std::vector<model::GlobalIndex> indexes, model::Table& table);

// Refuses a table with provisioned capacity and a vector index.
Result<void> check_vector_billing(const model::Table& table);

// Whether a definition from an archive or another region keeps the limits of both kinds of global index.
bool global_indexes_keep_limits(const model::Table& table);

}  // namespace stator::api
