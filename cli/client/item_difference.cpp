// Values are printed as PartiQL writes them, so that the text '1' differs from the number 1.
#include "cli/client/item_difference.h"

#include <algorithm>

#include "cli/client/sql_output.h"

namespace stator::cli {
namespace {

std::string literal_or_absent(const model::AttributeValue* value) { return value != nullptr ? literal_of(*value) : "(absent)"; }

// The depth is at most that of a valid item.
void append_difference_lines(const std::vector<AttributeDifference>& differences, const std::string& parent, std::string& out) {
  for (const auto& [name, before, after] : differences) {
    const std::string path = parent + std::string(name);
    if (before != nullptr && after != nullptr && before->as_m() != nullptr && after->as_m() != nullptr) {
      append_difference_lines(differing_attributes(*before->as_m(), *after->as_m()), path + ".", out);
    } else {
      out += printable("    " + path + ": " + literal_or_absent(before) + " -> " + literal_or_absent(after)) + "\n";
    }
  }
}

}  // namespace

std::vector<AttributeDifference> differing_attributes(const model::Item& before, const model::Item& after) {
  std::vector<AttributeDifference> differences;
  for (const auto& [name, value] : before) {
    const model::AttributeValue* other = after.find(name);
    if (other == nullptr || *other != value) differences.push_back({name, &value, other});
  }
  for (const auto& [name, value] : after) {
    if (!before.contains(name)) differences.push_back({name, nullptr, &value});
  }
  std::ranges::sort(differences, {}, &AttributeDifference::name);
  return differences;
}

std::string item_literal(const model::Item& item) { return printable(literal_of(model::AttributeValue::m(item))); }

std::string difference_lines(const std::vector<AttributeDifference>& differences) {
  std::string lines;
  append_difference_lines(differences, "", lines);
  return lines;
}

}  // namespace stator::cli
