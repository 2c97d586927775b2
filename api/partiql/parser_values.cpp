// Paths, parameters and literals. Maps and lists nest as deep as items may; a bag `<<..>>` is a set, of numbers or of strings.
// Pure.
#include <algorithm>
#include <map>

#include "api/item_reader.h"
#include "api/partiql/parser_state.h"
#include "model/limits.h"

namespace stator::partiql {
namespace {

using expressions::PathSegment;
using model::AttributeValue;

constexpr std::string_view kBagMembers = "Unsupported data type in Bag. DynamoDB only supports either numbers or strings in bags";

// Members are gathered in a tree, since inserting each at its place in an AttributeMap would take quadratic time.
model::AttributeMap map_of_members(std::map<std::string, model::AttributeValue> members) {
  model::AttributeMap map;
  map.reserve(members.size());
  for (auto& [name, value] : members) map.insert(name, std::move(value));
  return map;
}

}  // namespace

// Of each parenthesis: whether it has a comma of its own. In one pass, since each is asked for.
void Parser::find_lists() {
  lists_.assign(tokens_.size(), false);
  std::vector<size_t> open;
  for (size_t i = 0; i < tokens_.size(); ++i) {
    switch (tokens_[i].kind) {
      case TokenKind::kLeftParen:
      case TokenKind::kLeftBracket:
      case TokenKind::kLeftBrace:
      case TokenKind::kLeftBag:
        open.push_back(i);
        break;
      case TokenKind::kRightParen:
      case TokenKind::kRightBracket:
      case TokenKind::kRightBrace:
      case TokenKind::kRightBag:
        if (!open.empty()) open.pop_back();
        break;
      case TokenKind::kComma:
        if (!open.empty()) lists_[open.back()] = tokens_[open.back()].kind == TokenKind::kLeftParen;
        break;
      default:
        break;
    }
  }
}

// --- paths

expressions::PathOperand Parser::path() {
  expressions::PathOperand path;
  path.segments.push_back({PathSegment::Kind::kQuoted, take_name()});
  path_steps(path);
  return path;
}

void Parser::path_steps(expressions::PathOperand& path) {
  while (!failed()) {
    if (eat(TokenKind::kDot)) {
      if (at(TokenKind::kStar)) return fail("Unexpected path component at " + place());
      if (!at_name()) return malformed("Invalid path dot component");
      path.segments.push_back({PathSegment::Kind::kQuoted, take_name()});
    } else if (eat(TokenKind::kLeftBracket)) {
      bracket(path);
      if (!eat(TokenKind::kRightBracket)) return malformed("Expected RIGHT_BRACKET");
    } else {
      break;
    }
    if (path.segments.back().text.empty()) refuse(Stage::kNames, "Path component cannot be an empty string");
  }
}

// `[0]` is an element; `['k']`, `["k"]` and `[k]` are what `.k` is.
void Parser::bracket(expressions::PathOperand& path) {
  const Token token = peek();
  const std::string_view text = text_of(text_, token);
  if (at(TokenKind::kNumber) && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; })) {
    next();
    path.segments.push_back({PathSegment::Kind::kIndex, std::string(text)});
  } else if (at(TokenKind::kString)) {
    next();
    path.segments.push_back({PathSegment::Kind::kQuoted, unquoted(text_, token)});
  } else if (at_name()) {
    path.segments.push_back({PathSegment::Kind::kQuoted, take_name()});
  } else if (at(TokenKind::kRightBracket) || at(TokenKind::kEnd)) {
    malformed("Unexpected term");
  } else if (at(TokenKind::kMinus) && peek(1).kind == TokenKind::kNumber) {
    next();
    fail("List index is not within the allowable range; index: [-" + std::string(text_of(text_, peek())) + "] at " + place());
  } else {
    fail("Unexpected path component at " + place());
  }
}

// --- values

ValuePtr Parser::parameter() {
  next();
  const size_t index = next_parameter_++;
  if (index < parameters_.size()) return parameters_[index];
  refuse(Stage::kParameters, "Number of parameters in request and statement don't match.");
  return std::make_shared<const AttributeValue>();
}

void Parser::refuse_value(std::string_view what, size_t token) {
  if (refused(Stage::kValues)) return;
  std::string text(what);
  text += " under key root";
  for (const std::string& part : place_) text += part;
  refuse(Stage::kValues, text + " at " + place(token));
}

AttributeValue Parser::number() {
  const auto text = text_of(text_, peek());
  next();
  auto number = api::read_number(text);
  if (number) return AttributeValue::n(*number);
  refuse(Stage::kValues, std::move(number).error().message);
  return AttributeValue::n(0);
}

AttributeValue Parser::signed_number() {
  bool negative = false;
  for (; at(TokenKind::kMinus) || at(TokenKind::kPlus); next()) negative = negative != at(TokenKind::kMinus);
  if (!at(TokenKind::kNumber)) return malformed("Expected a literal value"), AttributeValue();
  AttributeValue value = number();
  if (!negative) return value;
  return AttributeValue::n(*model::Number::subtract(model::Number(), *value.as_n()));
}

AttributeValue Parser::word_literal() {
  const std::string_view word = text_of(text_, peek());
  if (is_word(word, "TRUE")) return next(), AttributeValue::boolean(true);
  if (is_word(word, "FALSE")) return next(), AttributeValue::boolean(false);
  if (is_word(word, "NULL")) return next(), AttributeValue::null();
  if (!at_name()) return unexpected_term(), AttributeValue();
  refuse_value("Unsupported data type: Id", at_);
  next();
  return {};
}

AttributeValue Parser::literal() {
  if (place_.size() >= model::kNestingMax) {
    std::string where = "root";
    for (const std::string& part : place_) where += part;
    return fail(std::string(api::kNestingExceeded) + " under " + where), AttributeValue();
  }
  switch (peek().kind) {
    case TokenKind::kString: {
      const Token token = peek();
      next();
      return AttributeValue::s(unquoted(text_, token));
    }
    case TokenKind::kNumber:
    case TokenKind::kMinus:
    case TokenKind::kPlus:
      return signed_number();
    case TokenKind::kLeftBrace:
      return map_literal();
    case TokenKind::kLeftBracket:
      return list_literal(TokenKind::kRightBracket);
    case TokenKind::kLeftParen:
      return list_literal(TokenKind::kRightParen);
    case TokenKind::kLeftBag:
      return bag_literal();
    case TokenKind::kParameter:
      refuse_value("Unsupported data type: Parameter", at_);
      parameter();
      return {};
    case TokenKind::kWord:
    case TokenKind::kQuotedName:
      return word_literal();
    default:
      return malformed("Expected a literal value"), AttributeValue();
  }
}

AttributeValue Parser::map_literal() {
  const size_t open = at_;
  next();
  std::map<std::string, AttributeValue> members;
  if (eat(TokenKind::kRightBrace)) return AttributeValue::m({});
  do {
    if (!at(TokenKind::kString))
      return fail("Tuple keys must be of type String. Actual type: Id under root at " + place()), AttributeValue();
    const Token token = peek();
    const std::string key = unquoted(text_, token);
    next();
    if (!eat(TokenKind::kColon)) return malformed("Expected : in map literal"), AttributeValue();
    place_.push_back("." + key);
    AttributeValue value = literal();
    place_.pop_back();
    if (!members.emplace(key, std::move(value)).second && !refused(Stage::kValues)) {
      std::string where = "root";
      for (const std::string& part : place_) where += part;
      refuse(Stage::kValues, "Duplicate keys in tuple. Key: " + key + " under " + where + " at " + place(open));
    }
  } while (eat(TokenKind::kComma));
  if (!eat(TokenKind::kRightBrace)) malformed("Expected } to close map literal");
  return AttributeValue::m(map_of_members(std::move(members)));
}

AttributeValue Parser::list_literal(TokenKind close) {
  next();
  model::AttributeList list;
  if (eat(close)) return AttributeValue::l(std::move(list));
  do {
    place_.push_back("[" + std::to_string(list.size()) + "]");
    list.push_back(literal());
    place_.pop_back();
  } while (eat(TokenKind::kComma));
  if (!eat(close)) malformed(close == TokenKind::kRightParen ? "Expected RIGHT_PAREN" : "Expected ] to close list literal");
  return AttributeValue::l(std::move(list));
}

AttributeValue Parser::bag_literal() {
  next();
  model::StringSet strings;
  model::NumberSet numbers;
  const size_t members = at_;
  if (!at(TokenKind::kRightBag)) {
    do {
      if (at(TokenKind::kString)) {
        strings.values.push_back(unquoted(text_, peek()));
        next();
      } else if (at(TokenKind::kNumber) || at(TokenKind::kMinus) || at(TokenKind::kPlus)) {
        const AttributeValue number = signed_number();
        if (failed()) return {};
        if (number.as_n() != nullptr) numbers.values.push_back(*number.as_n());
      } else {
        const bool parameter = at(TokenKind::kParameter);
        return fail(std::string(kBagMembers) + (parameter ? " at " + place() : std::string())), AttributeValue();
      }
    } while (eat(TokenKind::kComma));
  }
  const size_t end = at_;
  if (!eat(TokenKind::kRightBag)) return malformed("Expected RIGHT_DOUBLE_ANGLE_BRACKET"), AttributeValue();
  if (strings.values.empty() && numbers.values.empty()) refuse(Stage::kValues, "Empty bags are not supported");
  if (!strings.values.empty() && !numbers.values.empty()) refuse(Stage::kValues, std::string(kBagMembers));
  std::ranges::sort(strings.values);
  std::ranges::sort(numbers.values);
  const bool twice = std::ranges::adjacent_find(strings.values) != strings.values.end() ||
                     std::ranges::adjacent_find(numbers.values) != numbers.values.end();
  if (twice && !refused(Stage::kValues)) {
    std::string all;
    for (size_t i = members; i < end; ++i) {
      const bool comma = tokens_[i].kind == TokenKind::kComma;
      const bool text = tokens_[i].kind == TokenKind::kString;
      all += comma ? ", " : text ? unquoted(text_, tokens_[i]) : std::string(text_of(text_, tokens_[i]));
    }
    refuse(Stage::kValues, "One or more parameter values were invalid: Input collection [" + all + "] contains duplicates.");
  }
  return numbers.values.empty() ? AttributeValue(std::move(strings)) : AttributeValue(std::move(numbers));
}

// What INSERT puts: the one map whose members may be parameters.
void Parser::item() {
  next();
  std::map<std::string, AttributeValue> members;
  if (!at(TokenKind::kRightBrace)) {
    do {
      if (!at(TokenKind::kString)) return fail("Tuple keys must be of type String. Actual type: Id under root at " + place());
      const size_t token = at_;
      const std::string key = unquoted(text_, peek());
      next();
      if (!eat(TokenKind::kColon)) return malformed("Expected : in item value");
      const bool call = (at(TokenKind::kWord) || at(TokenKind::kQuotedName)) && peek(1).kind == TokenKind::kLeftParen;
      if (call) {
        const std::string name(text_of(text_, peek()));
        return fail("Unsupported data type: " + name + " under key root at " + place());
      }
      AttributeValue value = at(TokenKind::kParameter) ? *parameter() : literal();
      if (!members.emplace(key, std::move(value)).second && !refused(Stage::kValues))
        refuse(Stage::kValues, "Duplicate keys in tuple. Key: " + key + " under root at " + place(token));
    } while (eat(TokenKind::kComma));
  }
  if (!eat(TokenKind::kRightBrace)) malformed("Expected } to close item value");
  statement_.item = map_of_members(std::move(members));
}

}  // namespace stator::partiql
