// Recursion: one level for each level of the item, of which there are at most 32.
#include "cli/data/plain_json.h"

#include <cstdint>
#include <string>

#include "model/text.h"

namespace stator::cli {
namespace {

// pandas refuses a whole file for an integer part beyond 64 bits, and ignores all decimal places after the fifteenth, which
// turns small numbers into 0. It reads both with an exponent.
std::string plain_number(const model::Number& number) {
  constexpr size_t kPlacesMax = 15;
  std::string text = number.to_string();
  const size_t point = std::min(text.find('.'), text.size());
  const size_t first = text.find_first_not_of("-0.");
  if (first == std::string::npos) return text;
  const bool is_large = !model::to_number<int64_t>(std::string_view(text).substr(0, point));
  const bool is_small = first > point + 1 && text.size() > point + 1 + kPlacesMax;
  if (!is_large && !is_small) return text;
  std::string digits = text.substr(first, text.find_last_not_of('0') + 1 - first);
  std::erase(digits, '.');
  if (digits.size() > 1) digits.insert(1, ".");
  const std::string exponent = is_large ? std::to_string(point - first - 1) : "-" + std::to_string(first - point);
  return (text.starts_with('-') ? "-" : "") + digits + "e" + exponent;
}

void write_plain_value(const model::AttributeValue& value, api::json::Writer& out) {
  using model::AttributeType;
  const auto array = [&](const auto& elements, const auto& write) {
    out.begin_array();
    for (const auto& element : elements) write(element);
    out.end_array();
  };
  switch (value.type()) {
    case AttributeType::kS:
      out.string(*value.as_s());
      return;
    case AttributeType::kN:
      out.raw(plain_number(*value.as_n()));
      return;
    case AttributeType::kB:
      out.string(api::json::base64(value.as_b()->bytes));
      return;
    case AttributeType::kBool:
      out.boolean(*value.as_bool());
      return;
    case AttributeType::kNull:
      out.null();
      return;
    case AttributeType::kM:
      return write_plain_json(*value.as_m(), out);
    case AttributeType::kL:
      return array(*value.as_l(), [&](const model::AttributeValue& one) { write_plain_value(one, out); });
    case AttributeType::kSS:
      return array(value.as_ss()->values, [&](const std::string& one) { out.string(one); });
    case AttributeType::kNS:
      return array(value.as_ns()->values, [&](const model::Number& one) { out.raw(plain_number(one)); });
    case AttributeType::kBS:
      return array(value.as_bs()->values, [&](const std::string& one) { out.string(api::json::base64(one)); });
  }
}

}  // namespace

void write_plain_json(const model::Item& item, api::json::Writer& out) {
  out.begin_object();
  for (const auto& [name, value] : item) write_plain_value(value, out.key(name));
  out.end_object();
}

}  // namespace stator::cli
