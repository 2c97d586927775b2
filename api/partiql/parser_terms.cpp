// Conditions and operands, by precedence: what waits for its right side lies on a stack of its own, so that neither parentheses
// nor NOTs cost call stack. OR < AND < NOT < comparisons, BETWEEN, IN, IS < + and - < signs. Pure.
#include <algorithm>

#include "api/expressions/messages.h"
#include "api/partiql/nodes.h"
#include "api/partiql/parser_state.h"
#include "model/assert.h"
#include "model/limits.h"

namespace stator::partiql {
namespace {

using expressions::Comparator;
using expressions::comparator_of;
using expressions::ConditionNode;
using expressions::Function;
using expressions::FunctionOperand;
using expressions::Operand;
using expressions::ValueOperand;
using model::AttributeValue;

constexpr std::string_view kNoRightSide = "Missing right-hand side expression of infix operator";

// AND and OR of as many as stand in a row.
ConditionNode join(ConditionNode::Kind kind, ConditionNode left, ConditionNode right) {
  if (left.kind == kind) {
    left.children.push_back(std::move(right));
    return left;
  }
  ConditionNode node;
  node.kind = kind;
  node.children.push_back(std::move(left));
  node.children.push_back(std::move(right));
  return node;
}

}  // namespace

struct Parser::Pending {
  enum class Kind : uint8_t {
    kGroup,  // an open parenthesis
    kOr,
    kAnd,
    kNot,
    kCompare,
    kLike,
    kBetween,     // has no AND yet
    kBetweenAnd,  // has
    kPlus,
    kMinus,
    kPositive,  // signs
    kNegative,
  };
  Kind kind = Kind::kGroup;
  Comparator comparator = Comparator::kEqual;
  bool negated = false;  // NOT BETWEEN, NOT LIKE

  int precedence() const {
    switch (kind) {
      case Kind::kGroup:
        return 0;
      case Kind::kOr:
        return kOr;
      case Kind::kAnd:
        return kAnd;
      case Kind::kNot:
        return kNot;
      case Kind::kCompare:
      case Kind::kLike:
      case Kind::kBetween:
      case Kind::kBetweenAnd:
        return kCompare;
      case Kind::kPlus:
      case Kind::kMinus:
        return kSum;
      case Kind::kPositive:
      case Kind::kNegative:
        return kSign;
    }
    return 0;
  }
  enum Precedence : uint8_t { kOr = 1, kAnd, kNot, kCompare, kSum, kSign };
};

struct Parser::Expression {
  bool condition = false;  // else a value: no comparisons
  std::vector<Term> terms;
  std::vector<Pending> pending;
  size_t groups = 0;
  bool wants_term = true;

  Term take() {
    Term term = std::move(terms.back());
    terms.pop_back();
    return term;
  }
};

void Parser::count_operator() {
  if (in_condition_ && ++operators_ > model::kExpressionOperatorsMax) fail(expressions::messages::too_many_operators(operators_));
}

// As much as is one expression. Empty where the parse failed.
Term Parser::expression(bool condition) {
  Expression expression;
  expression.condition = condition;
  while (!failed()) {
    if (expression.wants_term) {
      term(expression);
    } else if (!after_term(expression)) {
      break;
    }
  }
  if (!failed()) reduce(expression, Pending::kOr);
  if (!failed() && !expression.pending.empty()) malformed("Expected RIGHT_PAREN");
  return failed() ? Term{} : expression.take();
}

void Parser::term(Expression& expression) {
  const auto wait = [&](Pending::Kind kind) {
    expression.pending.push_back({kind});
    next();
  };
  if (expression.condition && at_word("NOT")) {
    count_operator();
    return wait(Pending::Kind::kNot);
  }
  if (at(TokenKind::kMinus)) return wait(Pending::Kind::kNegative);
  if (at(TokenKind::kPlus)) return wait(Pending::Kind::kPositive);
  if (at(TokenKind::kLeftParen) && !lists_[at_]) {
    ++expression.groups;
    return wait(Pending::Kind::kGroup);
  }
  expression.terms.push_back(atom());
  expression.wants_term = false;
}

// False: what follows is no part of the expression.
bool Parser::after_term(Expression& expression) {
  if (!at(TokenKind::kRightParen) || expression.groups == 0) return infix(expression);
  reduce(expression, Pending::kOr);
  if (failed()) return false;
  expression.pending.pop_back();
  --expression.groups;
  next();
  // `(m).k` is `m.k`.
  if (Operand* operand = expression.terms.back().operand()) {
    if (auto* path = std::get_if<expressions::PathOperand>(&operand->node)) path_steps(*path);
  }
  return true;
}

bool Parser::infix(Expression& expression) {
  const auto wait = [&](Pending pending, int least) {
    reduce(expression, least);
    expression.pending.push_back(pending);
    expression.wants_term = true;
    next();
    if (at(TokenKind::kEnd)) malformed(kNoRightSide);
    return true;
  };
  if (at(TokenKind::kPlus)) return wait({Pending::Kind::kPlus}, Pending::kSum);
  if (at(TokenKind::kMinus)) return wait({Pending::Kind::kMinus}, Pending::kSum);
  if (!expression.condition) return false;
  if (at(TokenKind::kOtherOperator) || at(TokenKind::kStar)) {
    refuse(Stage::kValues, "Unsupported operator in Condition Expression. Operator: " + std::string(text_of(text_, peek())));
    return wait({Pending::Kind::kPlus}, Pending::kSum);
  }
  if (const auto comparator = comparator_of(peek().kind)) {
    count_operator();
    return wait({Pending::Kind::kCompare, *comparator}, Pending::kCompare);
  }
  if (at_word("AND")) {
    reduce(expression, Pending::kSum);
    if (!failed() && !expression.pending.empty() && expression.pending.back().kind == Pending::Kind::kBetween) {
      expression.pending.back().kind = Pending::Kind::kBetweenAnd;
      expression.wants_term = true;
      next();
      if (at(TokenKind::kEnd)) malformed("Expected expression after AND");
      return true;
    }
    count_operator();
    return wait({Pending::Kind::kAnd}, Pending::kAnd);
  }
  if (at_word("OR")) {
    count_operator();
    return wait({Pending::Kind::kOr}, Pending::kOr);
  }
  if (at_word("NOT") && (at_word("IN", 1) || at_word("BETWEEN", 1) || at_word("LIKE", 1))) {
    count_operator();
    next();
    return predicate(expression, true);
  }
  return predicate(expression, false);
}

// IN, BETWEEN, LIKE and IS after their left side.
bool Parser::predicate(Expression& expression, bool negated) {
  const bool between = at_word("BETWEEN");
  const bool in = at_word("IN");
  const bool is = at_word("IS");
  if (!between && !in && !is && !at_word("LIKE")) return false;
  count_operator();
  reduce(expression, Pending::kCompare);
  next();
  if (at(TokenKind::kEnd)) malformed(is ? "Expected type name" : kNoRightSide);
  if (failed()) return false;
  if (in || is) {
    Term left = expression.take();
    Term made = in ? in_list(std::move(left)) : is_type(std::move(left));
    if (negated && made.condition()) made.node = negation(std::move(*made.condition()));
    expression.terms.push_back(std::move(made));
    return true;
  }
  if (!between) refuse(Stage::kValues, "Unsupported operator in Condition Expression. Operator: like");
  expression.pending.push_back({between ? Pending::Kind::kBetween : Pending::Kind::kLike, Comparator::kEqual, negated});
  expression.wants_term = true;
  return true;
}

void Parser::reduce(Expression& expression, int least) {
  while (!failed() && !expression.pending.empty() && expression.pending.back().precedence() >= least) reduce_one(expression);
}

void Parser::reduce_one(Expression& expression) {
  Pending by = expression.pending.back();
  expression.pending.pop_back();
  Term right = expression.take();
  const size_t token = right.token;
  switch (by.kind) {
    case Pending::Kind::kGroup:
      break;
    case Pending::Kind::kNot:
      right = {negation(condition_of(std::move(right), "The argument to NOT must be a Type or Expression")), token};
      break;
    case Pending::Kind::kPositive:
    case Pending::Kind::kNegative:
      right = sign(by, std::move(right));
      break;
    case Pending::Kind::kAnd:
    case Pending::Kind::kOr: {
      constexpr std::string_view kArguments = "The arguments to AND/OR must be Expressions";
      const auto kind = by.kind == Pending::Kind::kAnd ? ConditionNode::Kind::kAnd : ConditionNode::Kind::kOr;
      ConditionNode last = condition_of(std::move(right), kArguments);
      right = Term{join(kind, condition_of(expression.take(), kArguments), std::move(last)), token};
      break;
    }
    case Pending::Kind::kCompare:
    case Pending::Kind::kLike:
      right = compare(by, expression.take(), std::move(right));
      break;
    case Pending::Kind::kPlus:
    case Pending::Kind::kMinus:
      right = arithmetic(by, expression.take(), std::move(right));
      break;
    case Pending::Kind::kBetween:
      return malformed("Expected AND keyword");
    case Pending::Kind::kBetweenAnd: {
      ConditionNode node;
      node.kind = ConditionNode::Kind::kBetween;
      Operand upper = operand_of(std::move(right));
      Operand lower = operand_of(expression.take());
      node.operands.push_back(operand_of(expression.take()));
      node.operands.push_back(std::move(lower));
      node.operands.push_back(std::move(upper));
      right = Term{by.negated ? negation(std::move(node)) : std::move(node), token};
      break;
    }
  }
  expression.terms.push_back(std::move(right));
}

// A condition may be compared with true and false, which keep it or negate it.
Term Parser::compare(Pending& by, Term left, Term right) {
  const auto boolean_of = [](Term& term) -> const bool* {
    const Operand* operand = term.operand();
    return operand != nullptr && operand->value() != nullptr ? operand->value()->value->as_bool() : nullptr;
  };
  const auto is_condition = [](Term& term) {
    if (term.condition() != nullptr) return true;
    const FunctionOperand* function = term.operand()->function();
    return function != nullptr && function->function != Function::kSize;
  };
  const size_t token = left.token;
  const bool equal = by.comparator == Comparator::kEqual;
  if ((equal || by.comparator == Comparator::kNotEqual) && is_condition(left) != is_condition(right)) {
    Term& condition = is_condition(left) ? left : right;
    if (const bool* value = boolean_of(is_condition(left) ? right : left)) {
      const bool keep = *value == equal;
      ConditionNode node = condition_of(std::move(condition), "");
      return Term{keep ? std::move(node) : negation(std::move(node)), token};
    }
  }
  ConditionNode node;
  node.comparator = by.comparator;
  node.operands.push_back(operand_of(std::move(left)));
  node.operands.push_back(operand_of(std::move(right)));
  return Term{std::move(node), token};
}

Term Parser::arithmetic(Pending& by, Term left, Term right) {
  const bool subtract = by.kind == Pending::Kind::kMinus;
  if (in_condition_) {
    refuse(Stage::kValues, std::string("Unsupported operator in Condition Expression. Operator: ") + (subtract ? "-" : "+"));
    return left;
  }
  const size_t token = left.token;
  expressions::ArithmeticOperand sum{subtract, {}};
  sum.arguments.push_back(operand_of(std::move(left)));
  sum.arguments.push_back(operand_of(std::move(right)));
  for (const Operand& argument : sum.arguments) {
    if (argument.arithmetic() != nullptr) refuse(Stage::kValues, "A value has one + or - at most");
  }
  return Term{Operand{std::move(sum)}, token};
}

Term Parser::sign(Pending& by, Term term) {
  const bool negative = by.kind == Pending::Kind::kNegative;
  Operand* operand = term.operand();
  const ValueOperand* value = operand == nullptr ? nullptr : operand->value();
  if (value != nullptr && value->value->as_n() != nullptr) {
    if (negative) {
      const auto negated = model::Number::subtract(model::Number(), *value->value->as_n());
      STATOR_ASSERT(negated.ok(), "a number can be negated");
      term.node = value_operand(AttributeValue::n(*negated));
    }
    return term;
  }
  const std::string name = negative ? "-" : "+";
  refuse(Stage::kValues, in_condition_ ? "Unsupported operator in Condition Expression. Operator: " + name
                                       : "Incorrect number of operands for operator or function; operator or function: " + name +
                                             ", number of operands: 1");
  return term;
}

ConditionNode Parser::condition_of(Term term, std::string_view otherwise) {
  if (ConditionNode* condition = term.condition()) return std::move(*condition);
  Operand& operand = *term.operand();
  if (operand.function() == nullptr && !failed()) refuse(Stage::kValues, std::string(otherwise));
  return function_condition(std::move(operand));  // never looked at where it is no function
}

Operand Parser::operand_of(Term term) {
  if (Operand* operand = term.operand()) return std::move(*operand);
  refuse(Stage::kValues, "A condition cannot be an operand");
  return value_operand(AttributeValue::null());
}

}  // namespace stator::partiql
