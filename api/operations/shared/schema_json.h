// Writes the parts of a table's definition that several answers and requests share, as members of an open object. Pure.
#pragma once

#include <functional>
#include <vector>

#include "api/json.h"
#include "model/table.h"

namespace stator::api {

void write_attribute_definitions(const std::vector<model::KeyAttribute>& attributes, json::Writer& out);
void write_key_schema(const model::KeySchema& key, json::Writer& out);
void write_key_schema(const std::vector<model::KeyAttribute>& partition, const std::vector<model::KeyAttribute>& sort,
                      json::Writer& out);
// Writes nothing if there is no limit.
void write_on_demand(const model::OnDemandLimits& limits, json::Writer& out);

// These two add IndexName, KeySchema and Projection. A vector index has its own members in place of KeySchema.
void write_index_schema(const model::Table& table, const model::LocalIndex& index, json::Writer& out);
void write_index_schema(const model::GlobalIndex& index, json::Writer& out);

// Adds the lists GlobalSecondaryIndexes and VectorIndexes, unless they are empty. Each element has the index's schema, and the
// members that `write_more` adds.
void write_global_indexes(const model::Table& table, json::Writer& out,
                          const std::function<void(const model::GlobalIndex&)>& write_more);

}  // namespace stator::api
