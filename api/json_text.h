// The JSON text of strings, attribute values and items, for json::Writer, which places the commas around them. Pure.
#pragma once

#include <string>
#include <string_view>

#include "model/attribute_value.h"
#include "model/item_payload.h"

namespace stator::api::json {

// `text` is UTF-8, so bytes above 0x7F are not escaped.
void append_quoted(std::string& out, std::string_view text);
void append_value(std::string& out, const model::AttributeValue& value);
// Both forms of an item give the same text.
void append_item(std::string& out, const model::Item& item);
void append_item(std::string& out, model::ItemPayload item);

}  // namespace stator::api::json
