// Statements and their clauses, and in which order is told what is wrong with them. Pure.
#include "api/partiql/parser.h"

#include <algorithm>

#include "api/expressions/binder.h"
#include "api/operations/shared/common.h"
#include "api/partiql/nodes.h"
#include "api/partiql/parser_state.h"
#include "model/text.h"

namespace stator::partiql {
namespace {

using expressions::ExpressionKind;

constexpr std::string_view kMalformed = "Statement wasn't well formed, can't be processed: ";
constexpr std::string_view kSimplePath = "Expected identifier for simple path";

Failure bare(ExpressionKind kind, std::string message) { return Failure(without_kind(kind, std::move(message))); }

}  // namespace

// --- tokens and errors

bool Parser::eat(TokenKind kind) {
  if (!at(kind)) return false;
  next();
  return true;
}

bool Parser::eat_word(std::string_view upper) {
  if (!at_word(upper)) return false;
  next();
  return true;
}

std::string Parser::take_name() {
  const Token token = peek();
  next();
  return token.kind == TokenKind::kQuotedName ? unquoted(text_, token) : std::string(text_of(text_, token));
}

void Parser::fail(std::string message) {
  if (failed()) return;
  error_ = std::move(message);
  at_ = tokens_.size() - 1;
}

void Parser::malformed(std::string_view why) { fail(std::string(kMalformed) + std::string(why)); }

void Parser::unexpected_term() {
  switch (peek().kind) {
    case TokenKind::kWord:
      switch (word_class(text_of(text_, peek()))) {
        case WordClass::kKeyword:
          return malformed("Unexpected keyword");
        case WordClass::kOperator:
          return malformed("Unexpected operator");
        default:
          return malformed("Unexpected term");
      }
    case TokenKind::kEqual:
    case TokenKind::kNotEqual:
    case TokenKind::kLess:
    case TokenKind::kLessOrEqual:
    case TokenKind::kGreater:
    case TokenKind::kGreaterOrEqual:
      return malformed("Unexpected operator");
    default:
      return malformed("Unexpected term");
  }
}

void Parser::refuse(Stage stage, std::string message) {
  std::optional<std::string>& first = refusals_[static_cast<size_t>(stage)];
  if (!first) first = std::move(message);
}

// --- statements

Result<Statement> Parser::run() {
  if (!read_tokens(text_, tokens_)) return Failure(std::string(kMalformed));
  find_lists();
  statement();
  end();
  return finish();
}

void Parser::statement() {
  if (eat_word("SELECT")) return select();
  if (eat_word("INSERT")) return insert();
  if (eat_word("UPDATE")) {
    statement_.kind = StatementKind::kUpdate;
    target();
    update_clauses();
    where();
    return returning();
  }
  // The same with the table first.
  if (eat_word("FROM")) {
    statement_.kind = StatementKind::kUpdate;
    target();
    where();
    update_clauses();
    return returning();
  }
  if (eat_word("DELETE")) {
    statement_.kind = StatementKind::kDelete;
    if (!eat_word("FROM")) return malformed("Expected FROM after DELETE");
    target();
    where();
    return returning();
  }
  if (at_word("EXISTS") && peek(1).kind == TokenKind::kLeftParen && at_word("SELECT", 2)) {
    for (int i = 0; i < 3; ++i) next();
    select();
    statement_.kind = StatementKind::kExists;
    if (!eat(TokenKind::kRightParen)) malformed("Expected ) to close function call");
    return;
  }
  if (at_name()) return fail("Unsupported operation: Id");
  unexpected_term();
}

// What may follow a whole statement: nothing, or one semicolon.
void Parser::end() {
  eat(TokenKind::kSemicolon);
  if (failed() || at(TokenKind::kEnd)) return;
  if (at(TokenKind::kSemicolon) || (at_ > 0 && tokens_[at_ - 1].kind == TokenKind::kSemicolon))
    return malformed("Unexpected token after semicolon. (Only one query is allowed.)");
  if (at_word("LIMIT")) {
    if (peek(1).kind != TokenKind::kEnd) next();
    Token first = peek();
    first.length = 1;
    return fail("Unsupported clause: LIMIT at " + place_of(text_, first));
  }
  malformed("Unexpected token after expression");
}

void Parser::select() {
  selected_paths();
  if (!eat_word("FROM")) return malformed("Expected FROM after SELECT list");
  from();
  where();
  order_by();
}

void Parser::selected_paths() {
  if (eat(TokenKind::kStar)) return;
  do {
    selected_path();
    alias();
  } while (eat(TokenKind::kComma));
}

void Parser::selected_path() {
  static constexpr std::string_view kEndTheList[] = {"DELETE", "FROM", "REMOVE", "SELECT", "SET", "UPDATE", "WHERE"};
  for (std::string_view word : kEndTheList) {
    if (!at_word(word)) continue;
    const std::string lower = model::lower_case(word);
    return malformed("Expected identifier or an expression but found unexpected keyword '" + lower + "' in a select list.");
  }
  const bool call = (at(TokenKind::kWord) || at(TokenKind::kQuotedName)) && peek(1).kind == TokenKind::kLeftParen;
  const bool literal = at(TokenKind::kNumber) || at(TokenKind::kString) ||
                       (at(TokenKind::kWord) && word_class(text_of(text_, peek())) == WordClass::kLiteral);
  if (call || literal) return fail("Unexpected path component at " + place());
  if (!at_name()) return unexpected_term();
  expressions::PathOperand path = this->path();
  if (failed()) return;
  expressions::Substitutions none;
  if (auto done = expressions::check_path(ExpressionKind::kProjection, path); !done)
    return refuse(Stage::kValues, bare(ExpressionKind::kProjection, done.error()).error);
  if (auto done = expressions::bind_path(ExpressionKind::kProjection, path, none); !done) return;
  SelectedPath selected{std::move(path.path), {}};
  // Its name in the answer is the last name of the path, with the list indexes that follow it.
  selected.name = selected.path.attribute();
  for (const expressions::PathElement& element : selected.path.elements()) {
    if (const auto* key = std::get_if<std::string>(&element)) {
      selected.name = *key;
    } else {
      selected.name += "[" + std::to_string(std::get<uint32_t>(element)) + "]";
    }
  }
  statement_.paths.push_back(std::move(selected));
}

// An alias is read, and then refused.
void Parser::alias() {
  const bool named = eat_word("AS");
  if (!named && !at_name()) return;
  if (!at_name()) return malformed("Expected identifier for AS-alias");
  next();
  refuse(Stage::kNames, "Aliasing is not supported");
}

void Parser::from() {
  if (!at_name()) {
    const bool term = at(TokenKind::kString) || at(TokenKind::kNumber) || at(TokenKind::kParameter) ||
                      at(TokenKind::kLeftParen) || at(TokenKind::kLeftBracket) || at(TokenKind::kLeftBrace) ||
                      at(TokenKind::kLeftBag);
    return term ? fail("Unexpected from source") : unexpected_term();
  }
  statement_.table = take_name();
  if (eat(TokenKind::kDot)) {
    if (!at_name()) return malformed("Invalid path dot component");
    statement_.index = take_name();
  }
  if (at(TokenKind::kDot)) return fail("Unexpected from source");
  alias();
  check_table_name();
}

// Of a write.
void Parser::target() {
  if (!at_name()) return malformed(kSimplePath);
  statement_.table = take_name();
  if (eat(TokenKind::kDot)) {
    if (!at_name()) return malformed("Invalid path dot component");
    next();
    refuse(Stage::kValues, "This operation is not supported on an index");
  }
  alias();
  check_table_name();
}

void Parser::check_table_name() {
  if (failed() || api::table_name_of(statement_.table)) return;
  refuse(Stage::kTable, "Table name should be within the length [3, 255] and only contain 'a-z', 'A-Z', '0-9', '-', '_', '.'.");
}

void Parser::where() {
  if (!eat_word("WHERE")) return;
  in_condition_ = true;
  Term condition = expression(true);
  in_condition_ = false;
  where_ = condition_of(std::move(condition), "WHERE clause must contain an expression that resolves to a boolean");
}

void Parser::order_by() {
  if (!eat_word("ORDER")) return;
  if (!eat_word("BY")) return malformed("Expected BY after ORDER");
  do {
    if (!at_name()) return unexpected_term();
    const expressions::PathOperand path = this->path();
    if (failed()) return;
    if (path.segments.size() > 1) refuse(Stage::kValues, "Argument to ORDER BY must be of type VariableReference");
    OrderTerm term{path.segments.front().text, eat_word("DESC")};
    if (!term.descending) eat_word("ASC");
    statement_.order.push_back(std::move(term));
  } while (eat(TokenKind::kComma));
}

void Parser::insert() {
  statement_.kind = StatementKind::kInsert;
  if (!eat_word("INTO")) return malformed("Unexpected keyword");
  if (!at_name()) return malformed(kSimplePath);
  statement_.table = take_name();
  check_table_name();
  if (at_word("VALUES")) return malformed("Expected LEFT_PAREN for row value constructor");
  if (!eat_word("VALUE")) {
    expression(false);
    eat(TokenKind::kSemicolon);
    if (!at(TokenKind::kEnd)) return malformed("Unexpected token after expression");
    return fail(
        "Unsupported operation: Inserting multiple items in a single statement is not supported, use \"INSERT INTO tableName "
        "VALUE item\" instead");
  }
  if (!at(TokenKind::kLeftBrace))
    return fail(
        "Unsupported format in item expression. Please use struct format {...} to express item values for insert statement. at " +
        place());
  item();
}

void Parser::update_clauses() {
  bool any = false;
  while (!failed()) {
    if (eat_word("SET")) {
      do set_clause();
      while (eat(TokenKind::kComma));
    } else if (eat_word("REMOVE")) {
      remove();
    } else {
      break;
    }
    any = true;
  }
  if (!any) malformed("Expected data manipulation");
}

void Parser::set_clause() {
  if (!at_name()) return malformed(kSimplePath);
  expressions::UpdateAction action;
  action.target = path();
  if (!eat(TokenKind::kEqual)) return malformed("Expected = in SET clause");
  if (!set_function(action)) action.value.push_back(operand_of(expression(false)));
  if (eat_word("IS")) refuse(Stage::kValues, "IS operator is not supported in update expressions"), next();
  actions_.push_back(std::move(action));
}

// SET a = set_add(a, <<...>>), and set_delete: ADD and DELETE of an update expression.
bool Parser::set_function(expressions::UpdateAction& action) {
  const bool add = at_word("SET_ADD");
  if ((!add && !at_word("SET_DELETE")) || peek(1).kind != TokenKind::kLeftParen) return false;
  const std::string name = add ? "SET_ADD" : "SET_DELETE";
  const size_t function = at_;
  next();
  next();
  const size_t first = at_;
  std::vector<expressions::Operand> arguments;
  if (!at(TokenKind::kRightParen)) {
    do arguments.push_back(operand_of(expression(false)));
    while (eat(TokenKind::kComma));
  }
  if (!eat(TokenKind::kRightParen)) return malformed("Expected ) to close function call"), true;
  action.section = add ? expressions::UpdateSection::kAdd : expressions::UpdateSection::kDelete;
  const auto text = [](const expressions::PathOperand& path) {
    std::string out;
    for (const auto& segment : path.segments) out.append(segment.text).push_back('\0');
    return out;
  };
  if (arguments.size() != 2) return fail(name + " must have exactly two arguments at " + place(function)), true;
  const expressions::PathOperand* path = arguments[0].path();
  if (path == nullptr || text(*path) != text(action.target))
    return fail("The first argument to " + name + " must equal the assignment value at " + place(function)), true;
  const expressions::ValueOperand* value = arguments[1].value();
  const bool is_set = value != nullptr && (value->value->as_ss() || value->value->as_ns() || value->value->as_bs());
  if (!is_set && !refused(Stage::kParameters))
    return fail("The second argument to " + name + " must be a value with type SET at " + place(first)), true;
  action.value.push_back(std::move(arguments[1]));
  return true;
}

void Parser::remove() {
  if (!at_name()) return malformed(kSimplePath);
  expressions::UpdateAction action;
  action.section = expressions::UpdateSection::kRemove;
  action.target = path();
  actions_.push_back(std::move(action));
}

void Parser::returning() {
  if (!eat_word("RETURNING")) return;
  const bool all = eat_word("ALL");
  const bool modified = !all && eat_word("MODIFIED");
  const bool old = eat_word("OLD");
  if ((!all && !modified) || (!old && !eat_word("NEW")) || !eat(TokenKind::kStar))
    return malformed("Expected ( MODIFIED | ALL ) ( NEW | OLD ) in each returning element.");
  statement_.returning =
      all ? (old ? Returning::kAllOld : Returning::kAllNew) : (old ? Returning::kModifiedOld : Returning::kModifiedNew);
  if (statement_.kind != StatementKind::kDelete || statement_.returning == Returning::kAllOld) return;
  refuse(Stage::kValues, std::string("Invalid returning clause: RETURNING ") + (all ? "ALL " : "MODIFIED ") +
                             (old ? "OLD *" : "NEW *") + ". Only RETURNING ALL OLD * is allowed in DELETE statements.");
}

Result<Statement> Parser::finish() {
  if (failed()) return Failure(std::move(*error_));
  for (std::optional<std::string>& refusal : refusals_) {
    if (refusal) return Failure(std::move(*refusal));
  }
  expressions::Substitutions none;
  if (where_) {
    expressions::Parsed<expressions::ConditionNode> parsed{std::move(*where_)};
    if (auto bound = expressions::bind_condition(ExpressionKind::kCondition, parsed, none); !bound)
      return bare(ExpressionKind::kCondition, std::move(bound).error());
    statement_.where = std::make_shared<const expressions::ConditionNode>(std::move(parsed.tree));
  }
  if (!actions_.empty()) {
    auto update = expressions::make_update(std::move(actions_));
    if (!update) return bare(ExpressionKind::kUpdate, std::move(update).error());
    statement_.update = std::move(update).value();
  }
  return std::move(statement_);
}

Result<Statement> parse_statement(std::string_view text, std::span<const ValuePtr> parameters) {
  return Parser(text, parameters).run();
}

}  // namespace stator::partiql
