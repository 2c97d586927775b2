// Which attributes of two versions of an item differ, and how commands print that. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/attribute_value.h"

namespace stator::cli {

struct AttributeDifference {
  std::string_view name;
  const model::AttributeValue* before = nullptr;  // null if absent
  const model::AttributeValue* after = nullptr;
};

// Ordered by name. An absent item is an empty one. The result points into the arguments.
std::vector<AttributeDifference> differing_attributes(const model::Item& before, const model::Item& after);

// As in {'Artist': 'Nina Simone', 'Year': 1965}, for keys and items. Control characters are escaped.
std::string item_literal(const model::Item& item);

// Indented lines such as "    price: 10 -> 12\n" and "    note: (absent) -> 'new'\n". Two maps get a line for each entry that
// differs, named as in address.city. Control characters are escaped.
std::string difference_lines(const std::vector<AttributeDifference>& differences);

}  // namespace stator::cli
