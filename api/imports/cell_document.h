// Lists, maps, sets and binary values in the cells of a CSV file, as DynamoDB's tools write them. Pure.
//
//   the console's download   [{"S":"a"}]   {"k":{"N":"1"}}   {"a","b"}      {1,2}
//   stator sql -o csv        ['a']         {'k': 1}          <<'a', 'b'>>   <<1, 2>>   b'aGk='
#pragma once

#include <optional>
#include <string_view>

#include "model/attribute_value.h"

namespace stator::imports {

// Nothing for any other text, such as plain JSON, which tables often hold as a string.
std::optional<model::AttributeValue> cell_document(std::string_view cell);
// For a column that must hold lists, where plain JSON is one too.
std::optional<model::AttributeValue> cell_list(std::string_view cell);

}  // namespace stator::imports
