// The recursion follows the shape, so its depth is bounded. Attribute values are copied as they are.
#include "api/foreign_fields.h"

#include <algorithm>
#include <array>

#include "api/operations/streams/get_records.h"
#include "api/operations/streams/get_shard_iterator.h"
#include "api/operations/streams/list_streams.h"

namespace stator::api {
namespace {

// Stator's consumers send these. They are in no shape, because shapes are compared with the API's model.
bool is_client_extension(std::string_view name) {
  constexpr std::array kExtensions{kTailsMember, kCountsMember, kCompleteMember, kExpiredStreamsMember};
  return std::ranges::contains(kExtensions, name);
}

void copy_by_shape(const Shape& shape, const json::Value& value, json::Writer& out);

void copy_structure(const Shape& shape, const json::Value& value, bool (*keeps_unknown)(std::string_view), json::Writer& out) {
  const auto members = shape.members();
  out.begin_object();
  for (const auto& [name, field] : json::object_of(value)) {
    if (const auto member = std::ranges::find(members, name, &Member::name); member != members.end()) {
      copy_by_shape(*member->shape, field, out.key(name));
    } else if (keeps_unknown != nullptr && keeps_unknown(name)) {
      out.key(name).raw(simdjson::minify(field));
    }
  }
  out.end_object();
}

void copy_by_shape(const Shape& shape, const json::Value& value, json::Writer& out) {
  if (shape.type == ShapeType::kStructure && value.is_object()) {
    copy_structure(shape, value, nullptr, out);
  } else if (shape.type == ShapeType::kMap && value.is_object()) {
    out.begin_object();
    for (const auto& [key, element] : json::object_of(value)) copy_by_shape(*shape.element, element, out.key(key));
    out.end_object();
  } else if (shape.type == ShapeType::kList && value.is_array()) {
    out.begin_array();
    for (const json::Value element : json::array_of(value)) copy_by_shape(*shape.element, element, out);
    out.end_array();
  } else {
    out.raw(simdjson::minify(value));
  }
}

}  // namespace

bool has_foreign_top_field(const Shape& input, const json::Value& body) {
  const auto members = input.members();
  for (const auto& [name, field] : json::object_of(body)) {
    if (!std::ranges::contains(members, name, &Member::name) && !is_client_extension(name)) return true;
  }
  return false;
}

std::string without_foreign_fields(const Shape& input, const json::Value& body) {
  std::string text;
  json::Writer out(text);
  copy_structure(input, body, is_client_extension, out);
  return text;
}

std::string without_nested_foreign_fields(const Shape& input, const json::Value& body) {
  std::string text;
  json::Writer out(text);
  copy_structure(input, body, [](std::string_view) { return true; }, out);
  return text;
}

}  // namespace stator::api
