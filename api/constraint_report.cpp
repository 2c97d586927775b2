// ConstraintReport: walks a request in the order of the model and words each violated constraint. Pure.
#include "api/constraint_report.h"

#include <algorithm>
#include <vector>

#include "api/validation.h"
#include "model/assert.h"
#include "model/attribute_value.h"
#include "model/text.h"
#include "model/utf8_prefix.h"

namespace stator::api {
namespace {

// A map's key is copied into the path of everything below it. No table's name or ARN is longer than this.
constexpr size_t kKeyInPathBytesMax = 1024;

// "TableName" is "tableName" in paths and quoted structures.
std::string lower_first(std::string_view name) {
  std::string out(name);
  if (!out.empty()) out[0] = model::to_lower(out[0]);
  return out;
}

bool length_is_bounded(const Bounds& bounds, int64_t value, std::string_view what,
                       std::vector<std::string>& out) {
  const std::string prefix = "Member must have " + std::string(what);
  if (value < bounds.min) out.push_back(prefix + " greater than or equal to " + std::to_string(bounds.min));
  if (value > bounds.max) out.push_back(prefix + " less than or equal to " + std::to_string(bounds.max));
  return bounds.contains(value);
}

std::string enum_text(const Shape& shape) {
  std::string out = "Member must satisfy enum value set: [";
  for (size_t i = 0; i < shape.enum_values.size(); ++i) {
    if (i > 0) out.append(", ");
    out.append(shape.enum_values[i]);
  }
  return out + "]";
}

// All constraints on the entries of a map, as the service lists them when one of them is violated.
std::string entry_constraints(const Shape& shape, bool null_entry) {
  std::string out;
  const auto add = [&](const std::string& text) { out.append(out.empty() ? "" : ", ").append(text); };
  if (shape.bounds.has_max())
    add("Member must have length less than or equal to " + std::to_string(shape.bounds.max));
  if (shape.bounds.has_min())
    add("Member must have length greater than or equal to " + std::to_string(shape.bounds.min));
  if (null_entry) add("Member must not be null");
  return "[" + out + "]";
}

// A value as Java's toString has it. Stops once it is long enough to be cut.
class Quote {
 public:
  std::string text(const Shape& shape, const json::Value& value) {
    append(shape, value);
    out_.resize(model::utf8_prefix(out_, kQuotedValueMax).size());
    return std::move(out_);
  }

 private:
  void append(const Shape& shape, const json::Value& value);
  void append_structure(const Shape& shape, const json::Value& value);
  void append_attribute(const json::Value& value);
  bool full() const { return out_.size() > kQuotedValueMax; }

  std::string out_;
};

void Quote::append(const Shape& shape, const json::Value& value) {
  if (full()) return;
  if (value.is_null()) {
    out_.append("null");
    return;
  }
  switch (shape.type) {
    case ShapeType::kString:
      out_.append(json::text_of(value));
      break;
    case ShapeType::kInteger:
    case ShapeType::kLong: {
      int64_t number = 0;
      if (to_integer(value, number)) out_.append(std::to_string(number));
      break;
    }
    case ShapeType::kDouble:
      out_.append(std::to_string(value.get_double().value_unsafe()));
      break;
    case ShapeType::kBoolean:
      out_.append(json::truth_of(value) ? "true" : "false");
      break;
    case ShapeType::kList: {
      std::string_view separator = "[";
      for (const auto element : json::array_of(value)) {
        if (full()) return;
        out_.append(separator);
        append(*shape.element, element);
        separator = ", ";
      }
      out_.append(separator == "[" ? "[]" : "]");
      break;
    }
    case ShapeType::kMap: {
      std::string_view separator = "{";
      for (const auto& [key, element] : json::object_of(value)) {
        if (full()) return;
        out_.append(separator).append(key).append("=");
        append(*shape.element, element);
        separator = ", ";
      }
      out_.append(separator == "{" ? "{}" : "}");
      break;
    }
    case ShapeType::kStructure:
      append_structure(shape, value);
      break;
    case ShapeType::kAttributeValue:
      append_attribute(value);
      break;
  }
}

void Quote::append_structure(const Shape& shape, const json::Value& value) {
  out_.append(shape.name).append("(");
  std::string_view separator;
  for (const Member& member : shape.members()) {
    out_.append(separator).append(lower_first(member.name)).append("=");
    separator = ", ";
    if (const auto field = json::member(value, member.name))
      append(*member.shape, *field);
    else
      out_.append("null");
  }
  out_.append(")");
}

void Quote::append_attribute(const json::Value& value) {
  constexpr std::string_view kTypes[] = {"S", "N", "B", "SS", "NS", "BS", "M", "L", "NULL", "BOOL"};
  out_.append("AttributeValue(");
  std::string_view separator;
  for (const std::string_view type : kTypes) {
    out_.append(separator).append(lower_first(type)).append("=");
    separator = ", ";
    const auto content = json::member(value, type);
    if (!content)
      out_.append("null");
    else if (type == "NULL" || type == "BOOL")
      out_.append(json::truth_of(*content) ? "true" : "false");
    else if (content->is_string())
      out_.append(json::text_of(*content));
    else
      out_.append(simdjson::minify(*content));
  }
  out_.append(")");
}

std::string counted(const std::vector<std::string>& violations) {
  std::string out = violations.size() == 1 ? std::string(kOneErrorDetected)
                                           : std::to_string(violations.size()) + " validation errors detected: ";
  for (size_t i = 0; i < violations.size(); ++i) out.append(i == 0 ? "" : "; ").append(violations[i]);
  return out;
}

// Which of its own constraints a value violates, as sentences. Requires that there is one.
std::vector<std::string> violated(const Shape& shape, const json::Value& value);

class Report {
 public:
  explicit Report(Quoting quoting = Quoting::kValues) : quoting_(quoting) {}
  void structure(const Shape& shape, const json::Value& value, const std::string& path);
  const std::vector<std::string>& violations() const { return violations_; }
  // Whether the first violation is by an operator of before there were expressions.
  bool begins_with_operator() const { return begins_with_operator_; }

 private:
  void value(const Shape& shape, const json::Value& value, const std::string& path);
  void own_constraints(const Shape& shape, const json::Value& value, const std::string& path);
  void map_entries(const Shape& shape, const json::Value& value, const std::string& path);
  void add(std::string sentence) {
    if (!full()) violations_.push_back(std::move(sentence));
  }
  void add(std::string quoted, const std::string& path, const std::string& constraint) {
    const std::string subject = quoting_ == Quoting::kValues ? "Value " + std::move(quoted) : "Value";
    add(subject + " at '" + path + "' failed to satisfy constraint: " + constraint);
  }
  bool full() const { return violations_.size() >= kViolationsMax; }

  Quoting quoting_;
  std::vector<std::string> violations_;
  bool begins_with_operator_ = false;
};

void Report::structure(const Shape& shape, const json::Value& value, const std::string& path) {
  for (const Member& member : shape.members()) {
    if (full()) return;
    const std::string member_path =
        path.empty() ? lower_first(member.name) : path + "." + lower_first(member.name);
    if (const auto field = json::member(value, member.name))
      this->value(*member.shape, *field, member_path);
    else if (member.presence == kRequired)
      add("null", member_path, "Member must not be null");
  }
}

void Report::value(const Shape& shape, const json::Value& value, const std::string& path) {
  own_constraints(shape, value, path);
  switch (shape.type) {
    case ShapeType::kStructure:
      structure(shape, value, path);
      break;
    case ShapeType::kList: {
      size_t position = 0;
      for (const auto element : json::array_of(value)) {
        if (full()) return;
        const std::string element_path = path + "." + std::to_string(++position) + ".member";
        if (!element.is_null())
          this->value(*shape.element, element, element_path);
        else if (shape.element->type != ShapeType::kAttributeValue)
          add("null", element_path, "Member must not be null");
      }
      break;
    }
    case ShapeType::kMap:
      map_entries(shape, value, path);
      break;
    default:
      break;
  }
}

std::vector<std::string> violated(const Shape& shape, const json::Value& value) {
  std::vector<std::string> constraints;
  switch (shape.type) {
    case ShapeType::kString: {
      if (!shape.enum_values.empty()) constraints.push_back(enum_text(shape));
      const auto length = static_cast<int64_t>(utf16_length(json::text_of(value)));
      const Shape& told = shape.told_as && length < shape.bounds.min ? *shape.told_as : shape;
      length_is_bounded(told.bounds, length, "length", constraints);
      Shape pattern_only;
      pattern_only.type = ShapeType::kString;
      pattern_only.pattern = told.pattern;
      if (!satisfies_constraints(pattern_only, value))
        constraints.insert(told.pattern_first ? constraints.begin() : constraints.end(),
                           "Member must satisfy regular expression pattern: " + std::string(told.pattern));
      break;
    }
    case ShapeType::kInteger:
    case ShapeType::kLong: {
      int64_t number = 0;
      if (to_integer(value, number)) length_is_bounded(shape.bounds, number, "value", constraints);
      break;
    }
    case ShapeType::kList:
      length_is_bounded(shape.bounds, static_cast<int64_t>(list_size(value)), "length", constraints);
      break;
    case ShapeType::kMap:
      if (length_is_bounded(shape.bounds, static_cast<int64_t>(map_size(value)), "length", constraints))
        constraints.push_back("Map keys must satisfy constraint: " + entry_constraints(*shape.key, false));
      break;
    default:
      break;
  }
  STATOR_ASSERT(!constraints.empty(), "a violated constraint has a sentence");
  return constraints;
}

void Report::own_constraints(const Shape& shape, const json::Value& value, const std::string& path) {
  if (satisfies_constraints(shape, value)) return;
  if (violations_.empty()) begins_with_operator_ = shape.name == "ConditionalOperator" || shape.name == "ComparisonOperator";
  if (!shape.told_whole.empty()) return add(std::string(shape.told_whole));
  for (const std::string& constraint : violated(shape, value))
    add("'" + Quote().text(shape, value) + "'", path, constraint);
}

// A list that is a map's entry has no path of its own: the map is quoted with all constraints on its entries.
void Report::map_entries(const Shape& shape, const json::Value& value, const std::string& path) {
  bool entry_violated = false;
  bool null_entry = false;
  for (const auto& [key, element] : json::object_of(value)) {
    if (element.is_null()) {
      null_entry = null_entry || shape.element->type != ShapeType::kAttributeValue;
    } else if (shape.element->type == ShapeType::kList || shape.element->type == ShapeType::kString) {
      entry_violated = entry_violated || !satisfies_constraints(*shape.element, element);
    }
    (void)key;
  }
  if (entry_violated || null_entry)
    add("'" + Quote().text(shape, value) + "'", path,
        "Map value must satisfy constraint: " + entry_constraints(*shape.element, null_entry));
  for (const auto& [key, element] : json::object_of(value)) {
    if (full()) return;
    if (element.is_null()) continue;
    const std::string entry_path = path + "." + std::string(model::utf8_prefix(key, kKeyInPathBytesMax)) + ".member";
    if (shape.element->type == ShapeType::kList) {
      Shape unbounded = *shape.element;
      unbounded.bounds = {};
      this->value(unbounded, element, entry_path);
    } else if (shape.element->type != ShapeType::kString) {
      this->value(*shape.element, element, entry_path);
    }
  }
}

// Of Query and Scan: how long lists are and how large numbers comes first, by name, and nothing is quoted; then one mistake is
// told, ReturnConsumedCapacity's before others, and operators of before there were expressions without a count. As measured in
// us-east-1 in October and November 2026 (ExtendDB's tests of both).
std::string page_report(const Shape& input, const json::Value& body) {
  std::vector<std::string> bounds;
  for (const Member& member : input.members()) {
    const auto value = json::member(body, member.name);
    const ShapeType type = member.shape->type;
    if (!value || (type != ShapeType::kInteger && type != ShapeType::kList)) continue;
    if (satisfies_constraints(*member.shape, *value)) continue;
    for (const std::string& constraint : violated(*member.shape, *value))
      bounds.push_back("Value at '" + std::string(member.name) + "' failed to satisfy constraint: " + constraint);
  }
  std::ranges::sort(bounds);
  if (!bounds.empty()) return counted(bounds);
  Report capacity;
  for (const Member& member : input.members()) {
    if (member.name == "ReturnConsumedCapacity") capacity.structure(structure_of("", {&member, 1}), body, "");
  }
  if (!capacity.violations().empty()) return counted(capacity.violations());
  Report report;
  report.structure(input, body, "");
  STATOR_ASSERT(!report.violations().empty(), "something is violated");
  const std::string& first = report.violations().front();
  return report.begins_with_operator() ? first : counted({first});
}

}  // namespace

std::string report_violations(const Shape& input, const json::Value& body, Quoting quoting) {
  if (input.reads_a_page) return page_report(input, body);
  Report report(quoting);
  report.structure(input, body, "");
  STATOR_ASSERT(!report.violations().empty(), "something is violated");
  return counted(report.violations());
}

std::string violation(const Shape& shape, const std::optional<json::Value>& value, std::string_view path,
                      std::string_view constraint) {
  std::string out = std::string(kOneErrorDetected) + "Value ";
  out.append(value ? "'" + Quote().text(shape, *value) + "'" : "null");
  return out.append(" at '").append(path).append("' failed to satisfy constraint: ").append(constraint);
}

}  // namespace stator::api
