// Writes the parts of a table's definition that several answers and requests share, as members of an open object. Pure.
#pragma once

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

// These two add IndexName, KeySchema and Projection.
void write_index_schema(const model::Table& table, const model::LocalIndex& index, json::Writer& out);
void write_index_schema(const model::GlobalIndex& index, json::Writer& out);

}  // namespace stator::api
