// A pattern is compiled into a tree, so matching cannot meet anything that parsing has not checked. Each node of the tree looks
// at each value of the record at most once: "$or" is never multiplied out.
#include "consumers/event_pattern.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "consumers/pattern_operator.h"
#include "model/limits.h"

namespace stator::consumers {

// The conditions on one field. The root and the branches of "$or" have no name and no tests.
struct PatternNode {
  std::string name;                    // without dots
  std::vector<PatternOperator> tests;  // one must hold, unless there are none
  std::vector<PatternNode> children;
  std::vector<std::vector<PatternNode>> choices;  // for each "$or", its branches
};

namespace {

using api::json::Value;
using Objection = std::optional<std::string>;

// Bounds the recursion. The parser limits nesting, but not the number of dots in a name.
constexpr size_t kPatternDepthMax = model::kJsonDepthMax;

PatternNode& child_named(PatternNode& node, std::string_view name) {
  const auto found = std::ranges::find(node.children, name, &PatternNode::name);
  if (found != node.children.end()) return *found;
  node.children.emplace_back().name = name;
  return node.children.back();
}

Objection compile_tests(const Value& list, const std::string& path, PatternNode& node) {
  if (!list.is_array()) return path + R"( takes a list, as in {"eventName": ["INSERT"]})";
  node.tests.clear();  // of a field that is named twice, the last mention counts
  for (const Value& one : api::json::array_of(list)) {
    auto test = PatternOperator::parse(one);
    if (!test.ok()) return path + ": " + test.error();
    node.tests.push_back(std::move(*test));
  }
  return node.tests.empty() ? Objection(path + ": an empty list matches nothing") : std::nullopt;
}

// Requires an object.
Objection compile_pattern(const Value& pattern, const std::string& path, size_t depth, PatternNode& node) {
  for (const auto& [name, wanted] : api::json::object_of(pattern)) {
    const std::string here = path + std::string(name);
    const size_t below = depth + 1 + static_cast<size_t>(std::ranges::count(name, '.'));
    if (below > kPatternDepthMax) return "it is nested more than " + std::to_string(kPatternDepthMax) + " levels deep";
    if (name == "$or") {
      if (!wanted.is_array() || api::json::array_of(wanted).size() == 0) return here + " takes a list of patterns";
      std::vector<PatternNode>& branches = node.choices.emplace_back();
      for (const Value& branch : api::json::array_of(wanted)) {
        if (!branch.is_object()) return here + " takes a list of patterns";
        if (auto objection = compile_pattern(branch, path, below, branches.emplace_back())) return objection;
      }
      continue;
    }
    // {"a.b": ...} means {"a": {"b": ...}}.
    PatternNode* field = &node;
    for (size_t from = 0; from <= name.size();) {
      const size_t dot = std::min(name.find('.', from), name.size());
      field = &child_named(*field, name.substr(from, dot - from));
      from = dot + 1;
    }
    auto objection =
        wanted.is_object() ? compile_pattern(wanted, here + ".", below, *field) : compile_tests(wanted, here, *field);
    if (objection) return objection;
  }
  return std::nullopt;
}

// One element of an array is enough for a match that found a value, but a field is absent only if no element has it.
enum class PatternMatch : uint8_t { kNone, kByAbsence, kByValue };

PatternMatch both_match(PatternMatch a, PatternMatch b) {
  return a == PatternMatch::kNone || b == PatternMatch::kNone ? PatternMatch::kNone : std::max(a, b);
}

struct RecordField {
  std::string_view name;  // the part that the enclosing nodes have not consumed
  Value value;
};
using RecordFields = std::vector<RecordField>;

void add_fields(const Value& object, RecordFields& fields) {
  for (const auto& [name, value] : api::json::object_of(object)) fields.push_back({name, value});
}

// Arrays in arrays count as one array.
void add_elements(const Value& value, std::vector<Value>& elements) {
  if (!value.is_array()) return elements.push_back(value);
  for (const Value& element : api::json::array_of(value)) add_elements(element, elements);
}

PatternMatch match_leaves(const PatternNode& node, const std::vector<Value>& values) {
  if (node.tests.empty()) return PatternMatch::kByAbsence;
  const bool numbers_as_text = node.name == "N" || node.name == "NS";
  bool present = false;
  for (const Value& value : values) {
    if (value.is_object()) continue;
    present = true;
    const PatternLeaf leaf = PatternLeaf::of(value, numbers_as_text);
    if (std::ranges::any_of(node.tests, [&](const PatternOperator& test) { return test.accepts(leaf); }))
      return PatternMatch::kByValue;
  }
  return !present && std::ranges::any_of(node.tests, &PatternOperator::accepts_absence) ? PatternMatch::kByAbsence
                                                                                        : PatternMatch::kNone;
}

PatternMatch match_field(const PatternNode& node, const RecordFields& fields);

PatternMatch match_object(const PatternNode& node, const RecordFields& fields) {
  PatternMatch all = PatternMatch::kByAbsence;
  for (const PatternNode& child : node.children) {
    all = both_match(all, match_field(child, fields));
    if (all == PatternMatch::kNone) return all;
  }
  for (const std::vector<PatternNode>& branches : node.choices) {
    PatternMatch best = PatternMatch::kNone;
    for (auto branch = branches.begin(); branch != branches.end() && best != PatternMatch::kByValue; ++branch)
      best = std::max(best, match_object(*branch, fields));
    all = both_match(all, best);
  }
  return all;
}

// `fields`: those of the object that should have the node's field.
PatternMatch match_field(const PatternNode& node, const RecordFields& fields) {
  RecordFields inner;
  std::vector<Value> values;
  for (const auto& [name, value] : fields) {
    if (!name.starts_with(node.name)) continue;
    if (name.size() > node.name.size()) {
      if (name[node.name.size()] == '.') inner.push_back({name.substr(node.name.size() + 1), value});
    } else if (value.is_object()) {
      add_fields(value, inner);
    } else {
      add_elements(value, values);
    }
  }
  const PatternMatch own = match_leaves(node, values);
  if (own == PatternMatch::kNone || (node.children.empty() && node.choices.empty())) return own;
  // The conditions below the node must hold within one element of an array.
  PatternMatch below = match_object(node, inner);
  for (auto element = values.begin(); element != values.end() && below != PatternMatch::kByValue; ++element) {
    if (!element->is_object()) continue;
    inner.clear();
    add_fields(*element, inner);
    const PatternMatch one = match_object(node, inner);
    if (one != PatternMatch::kByAbsence) below = one;
  }
  return both_match(own, below);
}

}  // namespace

model::Result<EventPattern, std::string> EventPattern::parse(const std::string& text) {
  api::json::Parser parser;
  const auto pattern = parser.parse(text);
  if (!pattern.ok()) return model::Failure(std::string("it is not a JSON object"));
  auto root = std::make_shared<PatternNode>();
  if (auto objection = compile_pattern(*pattern, {}, 0, *root)) return model::Failure(std::move(*objection));
  return EventPattern(std::move(root));
}

bool EventPattern::matches(const api::json::Value& record) const {
  RecordFields fields;
  if (record.is_object()) add_fields(record, fields);
  return match_object(*root_, fields) != PatternMatch::kNone;
}

}  // namespace stator::consumers
