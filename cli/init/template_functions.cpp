// Functions are evaluated on demand, so those of resources other than tables never cause an error.
#include "cli/init/template_functions.h"

#include <algorithm>
#include <charconv>

#include "model/text_search.h"

namespace stator::cli {
namespace {

using ValueKind = TemplateNode::Kind;

// Conditions and table names can refer to each other in a circle, or double their work at each step.
constexpr int kResolveDepthMax = 100;
constexpr size_t kResolveCostMax = 16 * kTemplateBytesMax;

TemplateNode truth_node(bool value, uint64_t line) { return TemplateNode::of_text(value ? "true" : "false", line); }
bool is_true_node(const TemplateNode& node) { return node.text == "true"; }

auto too_costly(uint64_t line) {
  return imports::problem(line, "functions refer to each other in a circle, or their results are too large");
}

imports::Result<TemplateNode> join_texts(const std::string& delimiter, const TemplateNode& list, uint64_t line) {
  std::string text;
  for (const TemplateNode& element : list.elements) {
    if (&element != &list.elements.front()) text += delimiter;
    text += element.text;
    if (text.size() > kTemplateBytesMax) return imports::problem(line, "the result of Fn::Join is too long");
  }
  return TemplateNode::of_text(std::move(text), line);
}

}  // namespace

TemplateFunctions::Members TemplateFunctions::members_of(const TemplateNode& map) {
  Members members;
  for (size_t i = 0; i < map.names.size(); ++i) members.emplace(map.names[i], &map.elements[i]);
  return members;
}

const TemplateNode& TemplateFunctions::member(const TemplateNode& map, std::string_view name) {
  static const TemplateNode kAbsent;
  const auto [index, is_new] = indexes_.try_emplace(&map);
  if (is_new) index->second = members_of(map);
  const auto found = index->second.find(name);
  return found == index->second.end() ? kAbsent : *found->second;
}

bool TemplateFunctions::charge(const TemplateNode& result) {
  cost_ += sizeof result * (1 + result.elements.size()) + result.text.size();
  for (const std::string& name : result.names) cost_ += name.size();
  return cost_ <= kResolveCostMax;
}

imports::Result<TemplateNode> TemplateFunctions::split(std::string_view text, std::string_view delimiter, uint64_t line) {
  TemplateNode list{ValueKind::kList, line};
  cost_ += text.size();
  for (size_t end = 0; end != std::string_view::npos;) {
    end = delimiter.empty() ? std::string_view::npos : model::find_text(text, delimiter);
    list.elements.push_back(TemplateNode::of_text(std::string(text.substr(0, end)), line));
    if (!charge(list.elements.back())) return too_costly(line);
    if (end != std::string_view::npos) text.remove_prefix(end + delimiter.size());
  }
  return list;
}

imports::Result<TemplateNode> TemplateFunctions::resolve(const TemplateNode& node) {
  if (depth_ >= kResolveDepthMax || cost_ > kResolveCostMax) return too_costly(node.line);
  ++depth_;
  auto result = evaluate(node);
  --depth_;
  if (result && !charge(*result)) return too_costly(node.line);
  return result;
}

imports::Result<TemplateNode> TemplateFunctions::evaluate(const TemplateNode& node) {
  if (node.names.size() == 1 && (node.names[0] == "Ref" || node.names[0] == "Condition" || node.names[0].starts_with("Fn::")))
    return call(node.names[0], node.elements[0]);
  if (node.text.find("{{resolve:") != std::string::npos)
    return imports::problem(node.line,
                            "cannot resolve the dynamic reference " + imports::excerpt(node.text) + ": write its value");
  TemplateNode result{node.kind, node.line, node.text};
  for (size_t i = 0; i < node.elements.size(); ++i) {
    auto element = resolve(node.elements[i]);
    if (!element) return element;
    if (element->is(ValueKind::kNull)) continue;
    if (node.is(ValueKind::kMap)) result.names.push_back(node.names[i]);
    result.elements.push_back(std::move(*element));
  }
  return result;
}

imports::Result<bool> TemplateFunctions::holds(const TemplateNode& name) {
  const TemplateNode& condition = member(member(document_, "Conditions"), name.text);
  if (condition.is(ValueKind::kNull)) return imports::problem(name.line, "there is no condition " + imports::excerpt(name.text));
  const auto value = resolve(condition);
  if (!value) return model::Failure(value.error());
  return is_true_node(*value);
}

imports::Result<TemplateNode> TemplateFunctions::table_name(const std::string& logical_id) {
  const TemplateNode& resource = member(member(document_, "Resources"), logical_id);
  auto name = resolve(member(member(resource, "Properties"), "TableName"));
  if (name && name->is(ValueKind::kNull)) return TemplateNode::of_text(logical_id, resource.line);
  return name;
}

imports::Result<TemplateNode> TemplateFunctions::reference(const std::string& name, uint64_t line) {
  if (name == "AWS::NoValue") return TemplateNode{};
  if (name == "AWS::Region") return TemplateNode::of_text("us-east-1", line);
  if (name == "AWS::AccountId") return TemplateNode::of_text("000000000000", line);
  if (name == "AWS::Partition") return TemplateNode::of_text("aws", line);
  if (name == "AWS::URLSuffix") return TemplateNode::of_text("amazonaws.com", line);
  if (const TemplateNode& parameter = member(member(document_, "Parameters"), name); !parameter.is(ValueKind::kNull)) {
    const std::string& type = member(parameter, "Type").text;
    // The default of such a parameter is the name of its value in Parameter Store.
    if (type.starts_with("AWS::SSM::Parameter::Value"))
      return imports::problem(line,
                              "cannot resolve the parameter " + imports::excerpt(name) + " of Parameter Store: write its value");
    const TemplateNode& value = member(parameter, "Default");
    if (value.is(ValueKind::kNull))
      return imports::problem(line, "cannot resolve the parameter " + imports::excerpt(name) + ": give it a Default");
    const bool is_list = type == "CommaDelimitedList" || type.starts_with("List<");
    if (is_list) return split(value.text, ",", line);
    return TemplateNode::of_text(value.text, line);
  }
  const std::string& type = member(member(member(document_, "Resources"), name), "Type").text;
  if (type.starts_with("AWS::DynamoDB::") || type == "AWS::Serverless::SimpleTable") return table_name(name);
  return imports::problem(line, "cannot resolve " + imports::excerpt(name) +
                                    ", which only a deployed stack knows: use a parameter with a Default instead");
}

imports::Result<TemplateNode> TemplateFunctions::substitute(const std::string& pattern, const TemplateNode& variables,
                                                            uint64_t line) {
  std::string text;
  const Members own = members_of(variables);
  for (size_t at = 0;;) {
    const size_t open = pattern.find("${", at), close = pattern.find('}', open);
    if (close == std::string::npos) return TemplateNode::of_text(text + pattern.substr(at), line);
    text += pattern.substr(at, open - at);
    at = close + 1;
    const std::string name = pattern.substr(open + 2, close - open - 2);
    if (name.starts_with('!')) {
      text += "${" + name.substr(1) + "}";
      continue;
    }
    if (const auto variable = own.find(name); variable != own.end()) {
      text += variable->second->text;
    } else {
      auto value = reference(name, line);
      if (!value) return value;
      text += value->text;
    }
    if (text.size() > kTemplateBytesMax) return imports::problem(line, "the result of Fn::Sub is too long");
  }
}

imports::Result<TemplateNode> TemplateFunctions::call(const std::string& function, const TemplateNode& argument) {
  const uint64_t line = argument.line;
  if (function == "Condition" || (function == "Fn::If" && argument.elements.size() == 3)) {
    const auto truth = holds(function == "Condition" ? argument : argument.elements[0]);
    if (!truth) return model::Failure(truth.error());
    if (function == "Condition") return truth_node(*truth, line);
    return resolve(argument.elements[*truth ? 1 : 2]);
  }
  auto resolved = resolve(argument);
  if (!resolved) return resolved;
  const std::vector<TemplateNode>& list = resolved->elements;
  if (function == "Ref") return reference(resolved->text, line);
  if (function == "Fn::Sub" && list.empty()) return substitute(resolved->text, {}, line);
  if (function == "Fn::Sub" && list.size() == 2) return substitute(list[0].text, list[1], line);
  if (function == "Fn::Join" && list.size() == 2) return join_texts(list[0].text, list[1], line);
  if (function == "Fn::Split" && list.size() == 2) return split(list[1].text, list[0].text, line);
  if (function == "Fn::Equals" && list.size() == 2) return truth_node(list[0].text == list[1].text, line);
  if (function == "Fn::Not" && list.size() == 1) return truth_node(!is_true_node(list[0]), line);
  if (function == "Fn::And") return truth_node(std::ranges::all_of(list, is_true_node), line);
  if (function == "Fn::Or") return truth_node(std::ranges::any_of(list, is_true_node), line);
  if (function == "Fn::Select" && list.size() == 2) {
    size_t index = SIZE_MAX;
    std::from_chars(list[0].text.data(), list[0].text.data() + list[0].text.size(), index);
    if (index < list[1].elements.size()) return list[1].elements[index];
    return imports::problem(line, "the list of Fn::Select has no element " + imports::excerpt(list[0].text));
  }
  if (function == "Fn::FindInMap" && list.size() >= 3) {
    const TemplateNode& found = member(member(member(member(document_, "Mappings"), list[0].text), list[1].text), list[2].text);
    if (!found.is(ValueKind::kNull)) return resolve(found);
    if (list.size() == 4) return list[3]["DefaultValue"];
    return imports::problem(line,
                            "the mappings have no " + imports::excerpt(list[0].text + "." + list[1].text + "." + list[2].text));
  }
  return imports::problem(line, "cannot resolve " + imports::excerpt(function) + " with these arguments: write its value");
}

}  // namespace stator::cli
