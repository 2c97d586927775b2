// Flattens JSON into pairs of a path and a value.
#include "net/gateway/audited_options.h"

#include <algorithm>
#include <array>
#include <vector>

#include "model/text.h"

namespace stator::net {
namespace {

constexpr auto kAuditedStringFields = std::to_array<std::string_view>({"IndexName", "RegionName", "prefer", "table"});

// Returns an empty string if the value is not recorded.
std::string audited_value(std::string_view field, const api::json::Value& value) {
  if (value.is_bool() || value.is_number()) return simdjson::minify(value);
  const bool recorded = value.is_string() && std::ranges::count(kAuditedStringFields, field) != 0;
  return recorded ? std::string(api::json::text_of(value)) : std::string();
}

// The recursion is as deep as the shape. Maps and attribute values, which hold users' data, are not entered.
void add_audited_options(const api::Shape& shape, const api::json::Value& value, const std::string& path,
                         std::vector<std::string>& options) {
  if (shape.type == api::ShapeType::kStructure && value.is_object()) {
    for (const api::Member& field : shape.members()) {
      const auto given = api::json::member(value, field.name);
      if (!given || field.shape == nullptr) continue;
      add_audited_options(*field.shape, *given, (path.empty() ? path : path + ".") + std::string(field.name), options);
    }
  } else if (shape.type == api::ShapeType::kList && value.is_array()) {
    for (const api::json::Value element : api::json::array_of(value)) add_audited_options(*shape.element, element, path, options);
  } else if (shape.type == api::ShapeType::kBoolean) {
    // The API also accepts other spellings of a boolean.
    if (const auto flag = api::json::as_boolean(value)) options.push_back(path + (*flag ? "=true" : "=false"));
  } else if (const std::string text = audited_value(path.substr(path.rfind('.') + 1), value); !text.empty()) {
    options.push_back(path + "=" + text);
  }
}

}  // namespace

std::string audited_request_options(const api::Shape& input, std::string_view body) {
  api::json::Parser parser;
  std::vector<std::string> options;
  if (const auto root = parser.parse(body)) add_audited_options(input, *root, {}, options);
  return model::joined(options, " ");
}

std::string audited_command_options(const api::json::Value& body) {
  if (!body.is_object()) return {};
  std::vector<std::string> options;
  for (const auto [field, value] : api::json::object_of(body)) {
    if (field == "Flag") continue;  // it is part of the action's name
    const std::string text = audited_value(field, value);
    if (!text.empty() && text != "false" && text != "0") options.push_back(std::string(field) + "=" + text);
  }
  return model::joined(options, " ");
}

}  // namespace stator::net
