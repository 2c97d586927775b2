// yaml-cpp reads both syntaxes: JSON is YAML, but for characters that it writes as two escapes.
#include "cli/init/template_node.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <charconv>
#include <sstream>

#include "monitoring/log.h"

namespace stator::cli {
namespace {

using TemplateKind = TemplateNode::Kind;

// Aliases can repeat a value any number of times, or contain themselves.
constexpr size_t kTemplateCostMax = 16 * kTemplateBytesMax;
constexpr int kTemplateDepthMax = 100;

// The value of the escape \uXXXX at the start of `text`; 0 if there is none.
unsigned utf16_escape(std::string_view text) {
  unsigned unit = 0;
  const bool read =
      text.size() >= 6 && text.starts_with("\\u") && std::from_chars(&text[2], text.data() + 6, unit, 16).ptr == text.data() + 6;
  return read ? unit : 0;
}

std::string without_surrogate_pairs(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const unsigned high = utf16_escape(text), low = high == 0 ? 0 : utf16_escape(text.substr(6));
    const bool pair = (high & 0xFC00) == 0xD800 && (low & 0xFC00) == 0xDC00;
    const size_t length = pair ? 12 : text.starts_with("\\\\") ? 2 : 1;
    out += pair ? fmt::format("\\U{:08X}", 0x10000 + ((high & 0x3FF) << 10) + (low & 0x3FF)) : text.substr(0, length);
    text.remove_prefix(length);
  }
  return out;
}

uint64_t line_at(const YAML::Mark& mark) { return mark.is_null() ? 0 : static_cast<uint64_t>(mark.line) + 1; }

imports::Result<TemplateNode> convert_yaml(const YAML::Node& from, int depth, size_t& cost) {
  TemplateNode node{TemplateKind::kNull, line_at(from.Mark())};
  cost += sizeof node + (from.IsScalar() ? from.Scalar().size() : 0);
  if (depth > kTemplateDepthMax || cost > kTemplateCostMax)
    return imports::problem(node.line, "too many or too deeply nested values");
  if (from.IsScalar()) node = TemplateNode::of_text(from.Scalar(), node.line);
  if (from.IsSequence() || from.IsMap()) {
    node.kind = from.IsMap() ? TemplateKind::kMap : TemplateKind::kList;
    for (const auto& element : from) {
      auto value = convert_yaml(from.IsMap() ? element.second : static_cast<const YAML::Node&>(element), depth + 1, cost);
      if (!value) return value;
      if (from.IsMap()) {
        if (element.first.Scalar() == "<<")
          return imports::problem(value->line, "merge keys (<<) are not supported: write the members out");
        cost += element.first.Scalar().size();
        node.names.push_back(element.first.Scalar());
      }
      node.elements.push_back(std::move(*value));
    }
  }
  const std::string& tag = from.Tag();
  if (tag.size() < 2 || tag[0] != '!') return node;
  const std::string name = tag.substr(1);
  TemplateNode call{TemplateKind::kMap, node.line};
  call.names.push_back(name == "Ref" || name == "Condition" ? name : "Fn::" + name);
  call.elements.push_back(std::move(node));
  return call;
}

// Notes where the first value of a document is.
struct FirstYamlValue final : YAML::EventHandler {
  uint64_t line = 0;
  void note(const YAML::Mark& mark) { line = line == 0 ? line_at(mark) : line; }
  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t, const std::string&) override { note(mark); }
  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}
};

// 0 if there is none. YAML::Load drops further documents silently, and YAML::LoadAll never returns from a stray comma.
uint64_t line_of_second_document(const std::string& text) {
  std::istringstream input(text);
  YAML::Parser parser(input);
  FirstYamlValue first, second;
  if (parser.HandleNextDocument(first)) parser.HandleNextDocument(second);
  return second.line;
}

}  // namespace

const TemplateNode& TemplateNode::operator[](std::string_view name) const {
  static const TemplateNode kAbsent;
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? kAbsent : elements[static_cast<size_t>(found - names.begin())];
}

void TemplateNode::set(std::string_view name, TemplateNode value) {
  if (!is(Kind::kMap)) *this = {Kind::kMap, line};
  if (const auto found = std::ranges::find(names, name); found != names.end()) {
    elements.erase(elements.begin() + (found - names.begin()));
    names.erase(found);
  }
  if (value.is(Kind::kNull)) return;
  names.emplace_back(name);
  elements.push_back(std::move(value));
}

imports::Result<TemplateNode> parse_template(std::string_view text) {
  try {
    size_t cost = 0;
    const std::string yaml = without_surrogate_pairs(text);
    if (const uint64_t line = line_of_second_document(yaml); line != 0)
      return imports::problem(line, "a second document begins here: put it into a file of its own");
    return convert_yaml(YAML::Load(yaml), 0, cost);
  } catch (const YAML::Exception& error) {
    return imports::problem(line_at(error.mark), "neither JSON nor YAML: " + error.msg);
  }
}

}  // namespace stator::cli
