// LineChecker: reads the items in lines of the archive, for `verify`, exports and restores alike. It checks their integrity only:
// whatever a table can hold is taken, also where today's API would refuse to write it. One thread.
#pragma once

#include <string>
#include <string_view>

#include "api/json.h"
#include "archive/lines.h"
#include "model/table.h"

namespace stator::archive {

struct KeyedItem {
  std::string key;  // model::item_key
  model::Item item;
};

class LineChecker {
 public:
  // Requires that `table` outlives this.
  explicit LineChecker(const model::Table& table) : table_(table) {}
  // `json`: as in Line::item. kCorruption unless it is an item with the table's key.
  Result<KeyedItem> read(std::string_view json);
  // model::item_key of the line's item, which is checked in the same way.
  Result<std::string> key_of(const Line& line);

 private:
  const model::Table& table_;
  api::json::Parser parser_;
};

}  // namespace stator::archive
