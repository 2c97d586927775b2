// Typed values ({"S": "a"}) are what the API writes; the keys, which are never maps, tell them from plain ones.
#include "api/imports/node_value.h"

#include <algorithm>
#include <numeric>
#include <optional>

#include "api/json.h"
#include "model/text.h"

namespace stator::imports {
namespace {

using model::AttributeType;
using model::AttributeValue;
using Kind = Node::Kind;
using Value = Result<AttributeValue>;

bool is_text(const Node& node) { return node.is(Kind::kText) || node.is(Kind::kSymbol); }

Result<model::Number> number_of(const Node& node, uint64_t line) {
  if (node.is(Kind::kUnsupported)) return problem(line, node.text);
  if (!is_text(node) && !node.is(Kind::kNumber)) return problem(line, "a number is expected, and something else is there");
  auto number = model::Number::parse(node.text);
  if (!number) return problem(line, excerpt(node.text) + " is no number that a table can hold");
  return *number;
}

Result<std::string> bytes_of(const Node& node, uint64_t line) {
  if (node.is(Kind::kBytes)) return node.text;
  if (is_text(node) && api::json::is_base64(node.text)) return api::json::unbase64(node.text);
  return problem(line, "binary data is expected in base64");
}

// One each; sets are sorted, and have no value twice.
template <class T, class Read>
Result<std::vector<T>> set_of(const Node& node, uint64_t line, const Read& read) {
  if (!node.is(Kind::kList) || node.elements.empty()) return problem(line, "a set is a list with at least one value");
  std::vector<T> values;
  for (const Node& element : node.elements) {
    auto value = read(element);
    if (!value) return model::Failure(std::move(value).error());
    values.push_back(std::move(*value));
  }
  std::sort(values.begin(), values.end());
  if (std::adjacent_find(values.begin(), values.end()) != values.end()) return problem(line, "a set has a value twice");
  return values;
}

Value read_set(AttributeType type, const Node& node, uint64_t line) {
  if (type == AttributeType::kNS) {
    auto values = set_of<model::Number>(node, line, [&](const Node& one) { return number_of(one, line); });
    if (!values) return model::Failure(std::move(values).error());
    return AttributeValue(model::NumberSet{std::move(*values)});
  }
  const bool binary = type == AttributeType::kBS;
  auto values = set_of<std::string>(node, line, [&](const Node& one) -> Result<std::string> {
    if (binary) return bytes_of(one, line);
    if (!is_text(one)) return problem(line, "a set of strings has something else in it");
    return one.text;
  });
  if (!values) return model::Failure(std::move(values).error());
  if (binary) return AttributeValue(model::BinarySet{std::move(*values)});
  return AttributeValue(model::StringSet{std::move(*values)});
}

template <class Read>
Value read_list(const Node& node, const Read& read) {
  model::AttributeList list;
  for (const Node& element : node.elements) {
    auto value = read(element);
    if (!value) return value;
    list.push_back(std::move(*value));
  }
  return AttributeValue::l(std::move(list));
}

template <class Read>
Result<model::AttributeMap> read_map(const Node& node, uint64_t line, const Read& read) {
  model::AttributeMap map;
  // In the map's own order, so that each insert appends.
  std::vector<size_t> order(node.names.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, [&](size_t a, size_t b) { return node.names[a] < node.names[b]; });
  for (const size_t i : order) {
    auto value = read(node.elements[i]);
    if (!value) return model::Failure(std::move(value).error());
    if (!map.insert(node.names[i], std::move(*value)))
      return problem(line, excerpt(node.names[i]) + " comes twice in one object");
  }
  return map;
}

// {"S": "a"}
std::optional<AttributeType> type_of(const Node& node) {
  AttributeType type;
  const bool typed = node.is(Kind::kStruct) && node.names.size() == 1 && model::parse_type_name(node.names[0], type);
  return typed ? std::optional(type) : std::nullopt;
}

Value typed_value(const Node& node, uint64_t line) {
  const auto type = type_of(node);
  if (!type) return problem(line, "an attribute has no type, as in {\"S\": \"text\"}, and others have one");
  return typed_content(*type, node.elements[0], line);
}

// A plain number may stand where the table's key is a string, and the other way round.
void convert_key(const KeyColumn& key, const Node& node, AttributeValue& value) {
  if (key.type == AttributeType::kS && node.is(Kind::kNumber)) value = AttributeValue::s(node.text);
  if (key.type == AttributeType::kN && is_text(node)) {
    if (auto number = model::Number::parse(node.text)) value = AttributeValue::n(*number);
  }
  if (key.type == AttributeType::kB && is_text(node) && api::json::is_base64(node.text))
    value = AttributeValue::b(api::json::unbase64(node.text));
}

// What the API's answers, stream records and exports have beside an item.
bool accompanies_item(std::string_view name) {
  constexpr std::string_view kNames[] = {"TableName",
                                         "ConsumedCapacity",
                                         "ResponseMetadata",
                                         "$metadata",
                                         "Keys",
                                         "Metadata",
                                         "OldImage",
                                         "SizeBytes",
                                         "SequenceNumber",
                                         "StreamViewType",
                                         "ApproximateCreationDateTime"};
  return std::ranges::find(kNames, name) != std::end(kNames);
}

// The struct under `name`, if `node` is only a wrapper of it and no item with such an attribute.
const Node* wrapped_in(const Node& node, std::string_view name, const ReadOptions& options) {
  const Node* inner = node.find(name);
  if (inner == nullptr || !inner->is(Kind::kStruct)) return nullptr;
  const Node* key = node.find(options.keys.front().name);
  if (key != nullptr && (!key->is(Kind::kStruct) || type_of(*key))) return nullptr;
  const auto belongs = [&](const std::string& other) { return other == name || accompanies_item(other); };
  return options.lenient || std::ranges::all_of(node.names, belongs) ? inner : nullptr;
}

const Node& unwrapped(const Node& node, const ReadOptions& options, bool& deletes) {
  const Node* item = &node;
  for (const std::string_view name : {"PutRequest", "Record", "Item", "NewImage"}) {
    if (const Node* inner = wrapped_in(*item, name, options)) item = inner;
  }
  const Node* key = nullptr;
  if (const Node* request = wrapped_in(*item, "DeleteRequest", options)) key = wrapped_in(*request, "Key", options);
  // An incremental export has a deletion as a change without a new image.
  const Node* metadata = item->find("Metadata");
  if (metadata != nullptr && metadata->find("WriteTimestampMicros") != nullptr && item->find("NewImage") == nullptr)
    key = wrapped_in(*item, "Keys", options);
  deletes = key != nullptr;
  return deletes ? *key : *item;
}

}  // namespace

Value typed_content(AttributeType type, const Node& value, uint64_t line) {
  if (value.is(Kind::kUnsupported)) return problem(line, value.text);
  const auto read = [&](const Node& one) { return typed_value(one, line); };
  switch (type) {
    case AttributeType::kS:
      if (!is_text(value)) return problem(line, "an S holds something else than a string");
      return AttributeValue::s(value.text);
    case AttributeType::kN: {
      auto number = number_of(value, line);
      if (!number) return model::Failure(std::move(number).error());
      return AttributeValue::n(*number);
    }
    case AttributeType::kB: {
      auto bytes = bytes_of(value, line);
      if (!bytes) return model::Failure(std::move(bytes).error());
      return AttributeValue::b(std::move(*bytes));
    }
    case AttributeType::kBool:
      if (!value.is(Kind::kBoolean)) return problem(line, "a BOOL is neither true nor false");
      return AttributeValue::boolean(value.boolean);
    case AttributeType::kNull:
      return AttributeValue::null();
    case AttributeType::kM: {
      if (!value.is(Kind::kStruct)) return problem(line, "an M holds something else than an object");
      auto map = read_map(value, line, read);
      if (!map) return model::Failure(std::move(map).error());
      return AttributeValue::m(std::move(*map));
    }
    case AttributeType::kL:
      if (!value.is(Kind::kList)) return problem(line, "an L holds something else than a list");
      return read_list(value, read);
    default:
      return read_set(type, value, line);
  }
}

Value plain_content(const Node& node, uint64_t line) {
  const auto read = [&](const Node& one) { return plain_content(one, line); };
  switch (node.kind) {
    case Kind::kNull:
      return AttributeValue::null();
    case Kind::kBoolean:
      return AttributeValue::boolean(node.boolean);
    case Kind::kNumber: {
      auto number = number_of(node, line);
      if (!number) return model::Failure(std::move(number).error());
      return AttributeValue::n(*number);
    }
    case Kind::kText:
    case Kind::kSymbol:
      return AttributeValue::s(node.text);
    case Kind::kBytes:
      return AttributeValue::b(node.text);
    case Kind::kList:
      return node.set_type ? read_set(*node.set_type, node, line) : read_list(node, read);
    case Kind::kUnsupported:
      return problem(line, node.text);
    case Kind::kStruct:
      break;
  }
  auto map = read_map(node, line, read);
  if (!map) return model::Failure(std::move(map).error());
  return AttributeValue::m(std::move(*map));
}

std::string missing_key_text(const Node& object, const std::string& key) {
  std::string text = "there is no value for the key '" + key + "'";
  const Node* wrapped = object.find("Item");  // without its key, an exported item may not have been unwrapped
  for (const std::string& name : (wrapped != nullptr ? *wrapped : object).names) {
    if (name != key && model::equals_ignoring_case(name, key)) return text + " (did you mean " + excerpt(name) + "?)";
  }
  return text;
}

Result<void> read_record(const Node& node, const ReadOptions& options, Record& record, KeyConversions& conversions) {
  const uint64_t line = record.line;
  if (node.is(Kind::kUnsupported)) return problem(line, node.text);
  if (!node.is(Kind::kStruct)) return problem(line, "an object is expected here, with an item's attributes");
  const Node& object = unwrapped(node, options, record.deletes);
  const Node* first = object.find(options.keys.front().name);
  const bool typed = first != nullptr && type_of(*first).has_value();
  auto item = read_map(object, line, [&](const Node& one) { return typed ? typed_value(one, line) : plain_content(one, line); });
  if (!item) return model::Failure(std::move(item).error());
  for (const auto* keys : {&options.keys, &options.index_keys}) {
    for (const KeyColumn& key : *keys) {
      AttributeValue* value = item->find(key.name);
      if (value == nullptr && keys == &options.keys) return problem(line, missing_key_text(object, key.name));
      if (value == nullptr || value->is(key.type) || key.type == model::AttributeType::kL) continue;
      if (!typed) convert_key(key, *object.find(key.name), *value);
      if (!value->is(key.type)) {
        return problem(line, "the key '" + key.name + "' is of another type than the table's, which is " +
                                 std::string(model::type_name(key.type)));
      }
      ++conversions[key.name];
    }
  }
  if (record.deletes && item->size() != options.keys.size()) return problem(line, "a deletion has another key than the table");
  record.item = std::move(*item);
  return {};
}

}  // namespace stator::imports
