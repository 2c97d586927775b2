// A table's definition in a manifest, as the requests that make such a table on a server that cannot load it as data. Pure.
#pragma once

#include <string>

#include "archive/object_store.h"
#include "model/table.h"

namespace stator::archive {

// CreateTable: keys, indexes, billing, class, encryption and tags. What should not act while a table is filled is left out: its
// stream, time to live and deletion protection.
std::string create_table_body(const model::Table& table);
// UpdateTable, which adds or deletes one of the table's indexes.
std::string create_index_body(const model::Table& table, const model::GlobalIndex& index);
std::string delete_index_body(const model::Table& table, const model::GlobalIndex& index);

// kCorruption unless the definition is intact. A manifest is outside input, whatever its checksum says.
Result<void> check_definition(const model::Table& table);

}  // namespace stator::archive
