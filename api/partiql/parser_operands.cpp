// The terms of conditions and values: literals, paths, calls, and what IS and IN make of them. Pure.
#include <algorithm>

#include "api/partiql/nodes.h"
#include "api/partiql/parser_state.h"
#include "model/text.h"

namespace stator::partiql {
namespace {

using expressions::ConditionNode;
using expressions::Function;
using expressions::FunctionOperand;
using expressions::Operand;
using expressions::ValueOperand;
using model::AttributeValue;

constexpr uint32_t kCallsMax = 100;  // one in another

Operand call_of(Function function, std::string name, std::vector<Operand> arguments) {
  return Operand{FunctionOperand{function, std::move(name), std::move(arguments)}};
}

struct Named {
  std::string_view name;
  Function function;
  bool in_conditions;
};
constexpr Named kFunctions[] = {
    {"attribute_exists", Function::kAttributeExists, true},
    {"attribute_not_exists", Function::kAttributeNotExists, true},
    {"attribute_type", Function::kAttributeType, true},
    {"begins_with", Function::kBeginsWith, true},
    {"contains", Function::kContains, true},
    {"size", Function::kSize, true},
    {"if_not_exists", Function::kIfNotExists, false},
    {"list_append", Function::kListAppend, false},
};

// The types that IS asks for; what the others are called in SQL has no type here.
struct TypeWord {
  std::string_view word;
  std::string_view type;
};
constexpr TypeWord kTypeWords[] = {
    {"NULL", "NULL"}, {"BOOLEAN", "BOOL"}, {"BOOL", "BOOL"}, {"BLOB", "B"}, {"STRING", "S"},
    {"NUMERIC", "N"}, {"STRUCT", "M"},     {"TUPLE", "M"},   {"LIST", "L"},
};

}  // namespace

Term Parser::atom() {
  const size_t token = at_;
  const auto value = [&](AttributeValue of) { return Term{value_operand(std::move(of)), token}; };
  switch (peek().kind) {
    case TokenKind::kString:
    case TokenKind::kNumber:
    case TokenKind::kLeftBrace:
    case TokenKind::kLeftBracket:
    case TokenKind::kLeftBag:
    case TokenKind::kLeftParen:  // a list
      return value(literal());
    case TokenKind::kParameter:
      return Term{Operand{ValueOperand{{}, parameter()}}, token};
    case TokenKind::kIon:
      refuse(Stage::kValues, "Ion Literals are not supported at " + place());
      next();
      return value(AttributeValue::null());
    case TokenKind::kQuotedName:
    case TokenKind::kWord:
      break;
    default:
      return unexpected_term(), Term{};
  }
  if (peek(1).kind == TokenKind::kLeftParen && !at_word("SELECT") && !at_word("AND") && !at_word("OR") && !at_word("IN"))
    return call();
  if (at_word("MISSING") && in_condition_) {
    refuse(Stage::kValues, "MISSING must be compared using IS operator");
    next();
    return value(AttributeValue::null());
  }
  if (at_word("TRUE") || at_word("FALSE") || at_word("NULL")) return value(word_literal());
  if (!at_name()) return unexpected_term(), Term{};
  return Term{Operand{path()}, token};
}

Term Parser::call() {
  const size_t token = at_;
  std::string name(at(TokenKind::kQuotedName) ? unquoted(text_, peek()) : std::string(text_of(text_, peek())));
  count_operator();
  if (calls_ == kCallsMax) return malformed("Function calls nest too deeply"), Term{};
  next();
  next();
  ++calls_;
  std::vector<Operand> arguments;
  if (!at(TokenKind::kRightParen)) {
    do arguments.push_back(operand_of(expression(false)));
    while (eat(TokenKind::kComma));
  }
  --calls_;
  if (!eat(TokenKind::kRightParen)) return malformed("Expected RIGHT_PAREN"), Term{};
  name = model::lower_case(name);
  const auto known = std::ranges::find(kFunctions, std::string_view(name), &Named::name);
  const bool found = known != std::end(kFunctions);
  if (in_condition_ && !(found && known->in_conditions) && !refused(Stage::kValues))
    refuse(Stage::kValues, "Unrecognized function: " + name + " at " + place(token));
  if (arguments.empty() && !refused(Stage::kValues)) {
    refuse(Stage::kValues,
           "Incorrect number of operands for operator or function; operator or function: " + name + ", number of operands: 0");
  }
  return Term{call_of(found ? known->function : Function::kUnknown, std::move(name), std::move(arguments)), token};
}

Term Parser::is_type(Term left) {
  const size_t token = left.token;
  const bool negated = eat_word("NOT");
  if (negated) count_operator();
  const std::string_view word = text_of(text_, peek());
  const bool missing = at_word("MISSING");
  const auto type = std::ranges::find_if(kTypeWords, [&](const TypeWord& one) { return is_word(word, one.word); });
  const bool known = at(TokenKind::kWord) && (missing || type != std::end(kTypeWords));
  if (!known) {
    if (at(TokenKind::kWord) && word_class(word) == WordClass::kKeyword)
      return fail("Unsupported type in IS: " + std::string(word) + " at " + place()), Term{};
    return malformed("Expected type name"), Term{};
  }
  next();
  Operand* operand = left.operand();
  if (operand == nullptr || operand->function() != nullptr) {
    refuse(Stage::kValues, "The left hand side argument to IS must be a Variable Reference, Literal, or Path");
    return left;
  }
  std::vector<Operand> arguments;
  arguments.push_back(std::move(*operand));
  if (!missing) arguments.push_back(value_operand(AttributeValue::s(std::string(type->type))));
  ConditionNode node =
      function_condition(missing ? call_of(Function::kAttributeNotExists, "attribute_not_exists", std::move(arguments))
                                 : call_of(Function::kAttributeType, "attribute_type", std::move(arguments)));
  return Term{negated ? negation(std::move(node)) : std::move(node), token};
}

// [..], (..) and <<..>> alike.
Term Parser::in_list(Term left) {
  constexpr std::string_view kOperands =
      "IN operator must have a left hand argument of type Variable Reference and right hand argument of type Seq with at least "
      "one member";
  const TokenKind open = peek().kind;
  const TokenKind close = open == TokenKind::kLeftBracket ? TokenKind::kRightBracket
                          : open == TokenKind::kLeftParen ? TokenKind::kRightParen
                                                          : TokenKind::kRightBag;
  if (open != TokenKind::kLeftBracket && open != TokenKind::kLeftParen && open != TokenKind::kLeftBag)
    return fail(std::string(kOperands)), Term{};
  next();
  if (at(close)) return open == TokenKind::kLeftParen ? unexpected_term() : fail(std::string(kOperands)), Term{};
  const size_t token = left.token;
  ConditionNode node;
  node.kind = ConditionNode::Kind::kIn;
  node.operands.push_back(operand_of(std::move(left)));
  do node.operands.push_back(operand_of(expression(false)));
  while (eat(TokenKind::kComma));
  if (!eat(close)) {
    malformed(close == TokenKind::kRightParen     ? "Expected RIGHT_PAREN"
              : close == TokenKind::kRightBracket ? "Expected RIGHT_BRACKET"
                                                  : "Expected RIGHT_DOUBLE_ANGLE_BRACKET");
  }
  return Term{std::move(node), token};
}

}  // namespace stator::partiql
