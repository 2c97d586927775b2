// JSON is tried first, because yaml-cpp is much slower and refuses some of it, such as a colon on the line after its name.
#include "server/init/template_node.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "api/imports/node.h"

namespace stator::server {
namespace {

constexpr char kTooManyValues[] = "too many or too deeply nested values";

// Collects the members of a map, among which there may be repeated names and YAML's merge keys.
class MapBuilder {
 public:
  explicit MapBuilder(TemplatePlace place) : map_{TemplateNode::Kind::kMap, place} {}

  void add(std::string name, TemplateNode value) {
    const auto [position, is_new] = positions_.emplace(name, map_.names.size());
    if (is_new) return map_.append(std::move(name), std::move(value));
    TemplateNode& first = map_.elements[position->second];
    if (!first.is_unresolved()) {
      TemplateNode twice = TemplateNode::unresolved(imports::excerpt(name) + " is given twice", value.place);
      twice.elements.push_back(std::move(first));
      first = std::move(twice);
    }
    first.elements.push_back(std::move(value));
  }

  // Requires that the map's own members have been added, since they take precedence. Of several maps, the first does.
  void merge(TemplateNode from) {
    if (!from.is_map() && !from.is_list()) return add("<<", std::move(from));
    for (size_t i = 0; i < from.elements.size(); ++i) {
      if (from.is_list()) {
        merge(std::move(from.elements[i]));
      } else if (!positions_.contains(from.names[i])) {
        add(std::move(from.names[i]), std::move(from.elements[i]));
      }
    }
  }

  TemplateNode take() { return std::move(map_); }

 private:
  TemplateNode map_;
  std::map<std::string, size_t> positions_;
};

uint32_t line_at(const YAML::Mark& mark) { return mark.is_null() ? 0 : static_cast<uint32_t>(mark.line) + 1; }

class NodeConverter {
 public:
  explicit NodeConverter(uint32_t file) : file_(file) {}

  imports::Result<TemplateNode> from_json(imports::NodeReader& reader, int depth) {
    reader.skip_space();
    TemplateNode node{TemplateNode::Kind::kList, {file_, static_cast<uint32_t>(reader.line())}};
    if (!charge(0, depth)) return imports::problem(node.place.line, kTooManyValues);
    const bool is_map = reader.take("{");
    if (!is_map && !reader.take("[")) return json_scalar(reader, node.place);
    const std::string_view close = is_map ? "}" : "]";
    MapBuilder map(node.place);
    reader.skip_space();
    for (bool first = true; !reader.take(close); first = false) {
      if (!first && !reader.take(",")) return imports::problem(reader.line(), "a comma is expected here");
      auto name = is_map ? reader.take_name() : imports::Result<std::string>(std::string());
      if (!name) return model::Failure(name.error());
      auto value = from_json(reader, depth + 1);
      if (!value) return value;
      if (is_map) {
        map.add(std::move(*name), std::move(*value));
      } else {
        node.elements.push_back(std::move(*value));
      }
      reader.skip_space();
    }
    return is_map ? map.take() : std::move(node);
  }

  imports::Result<TemplateNode> from_yaml(const YAML::Node& from, int depth) {
    TemplateNode node{TemplateNode::Kind::kNull, {file_, line_at(from.Mark())}};
    const std::string& tag = from.Tag();
    if (!charge(tag.size() + (from.IsScalar() ? from.Scalar().size() : 0), depth))
      return imports::problem(node.place.line, kTooManyValues);
    if (from.IsScalar()) {
      node = TemplateNode::of_text(from.Scalar(), node.place);
      node.unquoted = tag == "?";
    } else if (from.IsSequence()) {
      node.kind = TemplateNode::Kind::kList;
      for (const YAML::Node& element : from) {
        auto value = from_yaml(element, depth + 1);
        if (!value) return value;
        node.elements.push_back(std::move(*value));
      }
    } else if (from.IsMap()) {
      auto map = yaml_map(from, node.place, depth);
      if (!map) return map;
      node = std::move(*map);
    }
    if (tag.size() < 2 || tag[0] != '!') return node;
    const std::string name = tag.substr(1);
    TemplateNode call{TemplateNode::Kind::kMap, node.place};
    call.append(name == "Ref" || name == "Condition" ? name : "Fn::" + name, std::move(node));
    return call;
  }

 private:
  bool charge(size_t bytes, int depth) {
    cost_ += sizeof(TemplateNode) + bytes;
    return depth <= kTemplateDepthMax && cost_ <= kTemplateCostMax;
  }

  static imports::Result<TemplateNode> json_scalar(imports::NodeReader& reader, TemplatePlace place) {
    auto value = reader.read();
    if (!value) return model::Failure(value.error());
    if (value->is(imports::Node::Kind::kUnsupported)) return imports::problem(place.line, value->text);
    if (value->is(imports::Node::Kind::kNull)) return TemplateNode{TemplateNode::Kind::kNull, place};
    if (value->is(imports::Node::Kind::kBoolean)) value->text = value->boolean ? "true" : "false";
    return TemplateNode::of_text(std::move(value->text), place);
  }

  imports::Result<TemplateNode> yaml_map(const YAML::Node& from, TemplatePlace place, int depth) {
    MapBuilder map(place);
    TemplateNode merged{TemplateNode::Kind::kList};
    for (const auto& member : from) {
      auto value = from_yaml(member.second, depth + 1);
      if (!value) return value;
      const std::string& name = member.first.Scalar();
      cost_ += name.size();
      if (name == "<<") {
        merged.elements.push_back(std::move(*value));
      } else {
        map.add(name, std::move(*value));
      }
    }
    map.merge(std::move(merged));
    return map.take();
  }

  const uint32_t file_;
  size_t cost_ = 0;
};

// yaml-cpp does not take a carriage return alone for the end of a line.
std::string with_line_feeds(std::string_view text) {
  std::string out(text);
  for (size_t at = out.find('\r'); at != std::string::npos; at = out.find('\r', at + 1)) {
    if (out[at + 1] != '\n') out[at] = '\n';
  }
  return out;
}

// yaml-cpp's messages do not name what editors and web pages leave in a file. It notices some of that only a line later.
std::string yaml_error_hint(const std::string& text, uint32_t error_line) {
  std::istringstream lines(text);
  std::string line;
  for (uint32_t number = 1; number <= error_line && std::getline(lines, line); ++number) {
    if (number + 1 < error_line) continue;
    const size_t indent = std::min(line.find_first_not_of(" \t"), line.size());
    const std::string where = "; line " + std::to_string(number);
    if (line.starts_with("```")) return where + " is a fence of Markdown";
    if (line.compare(indent, 2, "//") == 0) return where + " is a comment, which JSON does not have";
    if (line.find("\xC2\xA0") != std::string::npos) return where + " has a no-break space";
    if (line.find('\t') < indent && !text.starts_with('{') && !text.starts_with('[')) return where + " is indented with a tab";
  }
  return {};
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

TemplateNode TemplateNode::of_members(std::initializer_list<std::pair<std::string_view, TemplateNode>> members) {
  TemplateNode map{Kind::kMap};
  for (const auto& [name, value] : members) map.set(name, value);
  return map;
}

const TemplateNode& TemplateNode::operator[](std::string_view name) const {
  static const TemplateNode kAbsent;
  if (is_unresolved()) return *this;
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? kAbsent : elements[static_cast<size_t>(found - names.begin())];
}

void TemplateNode::set(std::string_view name, TemplateNode value) {
  if (is_null() && !value.is_null()) kind = Kind::kMap;
  if (!is_map()) return;
  if (const auto found = std::ranges::find(names, name); found != names.end()) {
    elements.erase(elements.begin() + (found - names.begin()));
    names.erase(found);
  }
  if (!value.is_null()) append(std::string(name), std::move(value));
}

void TemplateNode::append(std::string name, TemplateNode value) {
  names.push_back(std::move(name));
  elements.push_back(std::move(value));
}

const TemplateNode* TemplateNode::find_unresolved() const {
  if (is_unresolved()) return this;
  for (const TemplateNode& element : elements) {
    if (const TemplateNode* found = element.find_unresolved()) return found;
  }
  return nullptr;
}

size_t TemplateNode::cost() const {
  size_t bytes = sizeof *this + text.size();
  for (const std::string& name : names) bytes += name.size();
  for (const TemplateNode& element : elements) bytes += element.cost();
  return bytes;
}

TemplateNode list_of_one(TemplateNode element) {
  TemplateNode list{TemplateNode::Kind::kList, element.place};
  list.elements.push_back(std::move(element));
  return list;
}

imports::Result<TemplateNode> parse_template(std::string_view text, uint32_t file) {
  const std::string lines = with_line_feeds(text);
  imports::NodeReader reader(lines, imports::Syntax::kJson);
  auto json = NodeConverter(file).from_json(reader, 0);
  reader.skip_space();
  if (json ? reader.at_end() : json.error().text == kTooManyValues) return json;
  try {
    if (const uint64_t line = line_of_second_document(lines); line != 0)
      return imports::problem(line, "a second document begins here: put it into a file of its own");
    return NodeConverter(file).from_yaml(YAML::Load(lines), 0);
  } catch (const YAML::Exception& error) {
    const uint32_t line = line_at(error.mark);
    // yaml-cpp uses this message for its limit of nesting.
    if (error.msg == YAML::ErrorMsg::BAD_FILE) return imports::problem(line, kTooManyValues);
    return imports::problem(line, "neither JSON nor YAML: " + error.msg + yaml_error_hint(lines, line));
  }
}

}  // namespace stator::server
