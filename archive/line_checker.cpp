// Reads DynamoDB JSON as the archive writes it. Each function returns false for what an item record cannot hold
// (model/item_codec.h).
#include "archive/line_checker.h"

#include <algorithm>

#include "model/item_codec.h"
#include "model/key.h"
#include "model/limits.h"
#include "model/size.h"

namespace stator::archive {
namespace {

namespace json = api::json;

bool read_stored(const json::Value& in, std::string& out) {
  out = json::text_of(in);
  return in.is_string();
}

bool read_stored(const json::Value& in, model::Number& out) {
  const auto number = model::Number::parse(json::text_of(in));
  if (number) out = *number;
  return number.ok();
}

bool read_stored_bytes(const json::Value& in, std::string& out) {
  if (!in.is_string() || !json::is_base64(json::text_of(in))) return false;
  out = json::unbase64(json::text_of(in));
  return true;
}

template <class Element>
bool read_stored_set(const json::Value& in, std::vector<Element>& out, bool (*read)(const json::Value&, Element&)) {
  for (const json::Value element : json::array_of(in)) {
    if (!read(element, out.emplace_back())) return false;
  }
  std::ranges::sort(out);
  return !out.empty() && std::ranges::adjacent_find(out) == out.end();
}

bool read_stored_value(const json::Value& in, uint32_t depth, model::AttributeValue& out);

bool read_stored_map(const json::Value& in, uint32_t depth, model::AttributeMap& out) {
  const auto members = json::object_of(in);
  auto& entries = out.entries();
  entries.reserve(members.size());
  for (const auto& [name, value] : members) {
    if (!read_stored_value(value, depth, entries.emplace_back(name, model::AttributeValue()).second)) return false;
  }
  constexpr auto kName = &model::AttributeMap::Entry::first;
  if (!std::ranges::is_sorted(entries, {}, kName)) std::ranges::sort(entries, {}, kName);
  return in.is_object() && std::ranges::adjacent_find(entries, {}, kName) == entries.end();
}

bool read_stored_list(const json::Value& in, uint32_t depth, model::AttributeList& out) {
  for (const json::Value element : json::array_of(in)) {
    if (!read_stored_value(element, depth, out.emplace_back())) return false;
  }
  return in.is_array();
}

// `depth` maps and lists are around the value.
bool read_stored_value(const json::Value& in, uint32_t depth, model::AttributeValue& out) {
  using Type = model::AttributeType;
  const auto members = json::object_of(in);
  Type type = Type::kNull;
  if (members.size() != 1 || !model::parse_type_name(members.begin().key(), type)) return false;
  const json::Value content = members.begin().value();
  auto& variant = out.variant();
  switch (type) {
    case Type::kS:
      return read_stored(content, variant.emplace<std::string>());
    case Type::kN:
      return read_stored(content, variant.emplace<model::Number>());
    case Type::kB:
      return read_stored_bytes(content, variant.emplace<model::Binary>().bytes);
    case Type::kBool:
      variant.emplace<bool>(json::truth_of(content));
      return content.is_bool();
    case Type::kNull:
      variant.emplace<model::Null>();
      return content.is_bool() && json::truth_of(content);
    case Type::kM:
      return depth < model::kRecordNestingMax && read_stored_map(content, depth + 1, variant.emplace<model::AttributeMap>());
    case Type::kL:
      return depth < model::kRecordNestingMax && read_stored_list(content, depth + 1, variant.emplace<model::AttributeList>());
    case Type::kSS:
      return read_stored_set<std::string>(content, variant.emplace<model::StringSet>().values, read_stored);
    case Type::kNS:
      return read_stored_set<model::Number>(content, variant.emplace<model::NumberSet>().values, read_stored);
    case Type::kBS:
      return read_stored_set<std::string>(content, variant.emplace<model::BinarySet>().values, read_stored_bytes);
  }
  return false;
}

Failure not_an_item(const std::string& why) { return damaged_object({}, "a restore would refuse one of its items: " + why); }

}  // namespace

Result<KeyedItem> LineChecker::read(std::string_view json) {
  const auto body = parser_.parse(json);
  KeyedItem read;
  if (!body || !read_stored_map(*body, 0, read.item)) return not_an_item("it is not an item in DynamoDB JSON");
  if (model::size_bytes(read.item) > model::kItemSizeMax) return not_an_item("it is larger than a table can hold");
  auto key = model::item_key(table_.key, read.item);
  if (!key) return not_an_item("its key attribute " + key.error().attribute + " is missing or does not fit the table");
  read.key = std::move(*key);
  return read;
}

Result<std::string> LineChecker::key_of(const Line& line) {
  auto read = this->read(line.item);
  if (!read) return Failure(read.error());
  if (line.deleted && !model::key_of_key_map(table_.key, read->item)) return not_an_item("a deleted key has other attributes");
  return std::move(read->key);
}

}  // namespace stator::archive
