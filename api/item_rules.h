// The rules that an item has to satisfy to be written: names, nesting and size. Every write of a client and every import checks
// its item here, however it was put together. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "api/error.h"
#include "model/attribute_value.h"

namespace stator::api {

inline constexpr std::string_view kItemSizeExceeded = "Item size has exceeded the maximum allowed size";

// Returns the item's size. `stored` is the item that an update began with, or null. Earlier versions let statements store invalid
// names, so an update may keep as many of those as `stored` has. `too_large` is the message for an item above the limit.
Result<uint32_t> check_item(const model::Item& item, const model::Item* stored = nullptr,
                            std::string_view too_large = kItemSizeExceeded);

}  // namespace stator::api
