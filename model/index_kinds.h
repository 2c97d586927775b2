// The two kinds of index in Table::global_indexes. Pure; any thread.
//
// The server stores, feeds, builds and splits both alike. To clients they are unrelated, so code that describes, limits or scales
// indexes uses these views, and Table::find_secondary() or find_vector() (tests/tidy/test_index_kinds.py).
#pragma once

#include <ranges>

#include "model/table.h"

namespace stator::model {

inline bool is_secondary_index(const GlobalIndex& index) { return !index.vector; }
inline bool is_vector_index(const GlobalIndex& index) { return index.vector.has_value(); }

// The views are valid until the table's list of indexes changes.
inline auto secondary_indexes(const Table& table) { return std::views::filter(table.global_indexes, is_secondary_index); }
inline auto vector_indexes(const Table& table) { return std::views::filter(table.global_indexes, is_vector_index); }

inline bool has_vector_indexes(const Table& table) { return !vector_indexes(table).empty(); }

}  // namespace stator::model
