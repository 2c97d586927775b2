// Both notations are taken only exactly as their tools write them, so that little other text can be mistaken for one.
#include "api/imports/cell_document.h"

#include <algorithm>

#include "api/imports/node_value.h"
#include "api/json.h"

namespace stator::imports {
namespace {

using model::AttributeType;

std::optional<model::AttributeValue> cell_content(AttributeType type, const Node& content) {
  auto value = typed_content(type, content, 0);
  return value ? std::optional(std::move(*value)) : std::nullopt;
}

std::optional<Node> whole_json(std::string_view text) {
  NodeReader reader(text, Syntax::kJson);
  auto node = reader.read();
  return node && reader.at_end() ? std::optional(std::move(*node)) : std::nullopt;
}

std::optional<model::AttributeValue> console_document(std::string_view cell) {
  if (const auto node = whole_json(cell)) return cell_content(cell[0] == '[' ? AttributeType::kL : AttributeType::kM, *node);
  if (cell[0] != '{' || cell.back() != '}') return std::nullopt;
  const auto set = whole_json("[" + std::string(cell.substr(1, cell.size() - 2)) + "]");
  if (!set || set->elements.empty()) return std::nullopt;
  const Node::Kind kind = set->elements[0].kind;
  if (!std::ranges::all_of(set->elements, [&](const Node& one) { return one.is(kind); })) return std::nullopt;
  return cell_content(kind == Node::Kind::kNumber ? AttributeType::kNS : AttributeType::kSS, *set);
}

// Reads what cli::literal_of() writes. The API's own parser has no binary values, and a limit of 8 KB.
class LiteralReader {
 public:
  explicit LiteralReader(std::string_view text) : rest_(text) {}

  std::optional<Node> whole() {
    Node node;
    return read(node, 0) && rest_.empty() ? std::optional(std::move(node)) : std::nullopt;
  }

 private:
  bool take(std::string_view mark) {
    if (!rest_.starts_with(mark)) return false;
    rest_.remove_prefix(mark.size());
    return true;
  }

  bool text(std::string& out) {
    if (!take("'")) return false;
    while (true) {
      const size_t quote = rest_.find('\'');
      if (quote == std::string_view::npos) return false;
      out += rest_.substr(0, quote);
      rest_.remove_prefix(quote + 1);
      if (!take("'")) return true;
      out.push_back('\'');
    }
  }

  bool elements(Node& node, Node::Kind kind, std::string_view close, uint32_t depth) {
    node.kind = kind;
    if (take(close)) return true;
    do {
      if (++elements_ > model::kItemSizeMax) return false;
      if (kind == Node::Kind::kStruct && !(text(node.names.emplace_back()) && take(": "))) return false;
      if (!read(node.elements.emplace_back(), depth + 1)) return false;
    } while (take(", "));
    return take(close);
  }

  bool read(Node& node, uint32_t depth) {
    if (depth > kNodeDepthMax) return false;
    if (take("[")) return elements(node, Node::Kind::kList, "]", depth);
    if (take("{")) return elements(node, Node::Kind::kStruct, "}", depth);
    if (take("<<")) {
      node.set_type = rest_.starts_with('\'')  ? AttributeType::kSS
                      : rest_.starts_with('b') ? AttributeType::kBS
                                               : AttributeType::kNS;
      return elements(node, Node::Kind::kList, ">>", depth);
    }
    if (take("null")) return true;
    if (rest_.starts_with('t') || rest_.starts_with('f')) {
      node.kind = Node::Kind::kBoolean;
      node.boolean = take("true");
      return node.boolean || take("false");
    }
    if (rest_.starts_with('\'')) return node.kind = Node::Kind::kText, text(node.text);
    if (take("b")) {
      if (!text(node.text) || !api::json::is_base64(node.text)) return false;
      node.kind = Node::Kind::kBytes;
      node.text = api::json::unbase64(node.text);
      return true;
    }
    node.kind = Node::Kind::kNumber;
    node.text = rest_.substr(0, rest_.find_first_not_of("-.0123456789"));
    rest_.remove_prefix(node.text.size());
    const auto number = model::Number::parse(node.text);
    return number && number->to_string() == node.text;
  }

  std::string_view rest_;
  size_t elements_ = 0;
};

}  // namespace

std::optional<model::AttributeValue> cell_document(std::string_view cell) {
  const bool bracketed = cell.starts_with('[') || cell.starts_with('{');
  if (!bracketed && !cell.starts_with("<<") && !cell.starts_with("b'")) return std::nullopt;
  if (auto value = bracketed ? console_document(cell) : std::nullopt) return value;
  const auto node = LiteralReader(cell).whole();
  if (!node) return std::nullopt;
  auto value = plain_content(*node, 0);
  return value ? std::optional(std::move(*value)) : std::nullopt;
}

std::optional<model::AttributeValue> cell_list(std::string_view cell) {
  const auto node = cell.starts_with('[') ? whole_json(cell) : std::nullopt;
  if (!node) return std::nullopt;
  if (auto typed = cell_content(AttributeType::kL, *node)) return typed;
  auto value = plain_content(*node, 0);
  return value ? std::optional(std::move(*value)) : std::nullopt;
}

}  // namespace stator::imports
