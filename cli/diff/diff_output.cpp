// Text shows only the attributes that differ. JSON has both items whole, so that a script can write either back.
#include "cli/diff/diff_output.h"

#include "api/item_reader.h"
#include "api/json.h"
#include "cli/client/item_difference.h"
#include "cli/server_names.h"
#include "model/assert.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

model::Item item_of_canonical_json(const std::string& json) {
  if (json.empty()) return {};
  thread_local api::json::Parser parser;
  const auto parsed = parser.parse(json);
  STATOR_ASSERT(parsed.ok(), "this program has written the JSON");
  auto item = api::read_item(*parsed);
  STATOR_ASSERT(item.ok(), "the item has been read before");
  return std::move(*item);
}

}  // namespace

void DiffOutput::add(const std::string& key, const std::string& before, const std::string& after, bool json) {
  if (before == after) return;
  std::string change;
  if (before.empty()) {
    change = "added";
    ++added;
  } else if (after.empty()) {
    change = "removed";
    ++removed;
  } else {
    change = "changed";
    ++changed;
  }
  const model::Item key_item = item_of_canonical_json(key);
  const model::Item old_item = item_of_canonical_json(before), new_item = item_of_canonical_json(after);
  std::vector<AttributeDifference> differences = differing_attributes(old_item, new_item);
  std::erase_if(differences, [&](const AttributeDifference& one) { return key_item.contains(one.name); });
  if (!json) {
    lines += change + " " + item_literal(key_item) + "\n" + difference_lines(differences);
    return;
  }
  std::string line;
  api::json::Writer out(line);
  out.begin_object().key("change").string(change).key("key").raw(key).key("attributes").begin_array();
  for (const AttributeDifference& one : differences) out.string(one.name);
  out.end_array();
  if (!before.empty()) out.key("before").raw(before);
  if (!after.empty()) out.key("after").raw(after);
  out.end_object();
  lines += printable_json(line) + "\n";
}

}  // namespace stator::cli
