// Decodes the items of a response from any endpoint. Pure.
#pragma once

#include <string>
#include <vector>

#include "api/item_reader.h"
#include "api/json_fields.h"
#include "api/shapes/item_shapes.h"
#include "api/validation.h"

namespace stator::cli {

// `page` is the response of a Scan or a Query.
inline model::Result<std::vector<model::Item>, std::string> read_page_items(const api::json::Value& page) {
  static constexpr api::Shape kItems = api::list_of("ItemList", api::shapes::kPutItemInputAttributeMap);
  static constexpr api::Member kFields[] = {{"Items", &kItems}};
  static constexpr api::Shape kPage = api::structure_of("Response", kFields);
  if (!api::validate(kPage, page)) return model::Failure(std::string("the server returned a page that cannot be read"));
  std::vector<model::Item> items;
  for (const api::json::Value& element : api::json::objects_field(page, "Items")) {
    auto item = api::read_item(element);
    if (!item) return model::Failure("the server returned an item that is not valid: " + item.error().message);
    items.push_back(std::move(*item));
  }
  return items;
}

}  // namespace stator::cli
