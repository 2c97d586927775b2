// Hints look at tokens, so that a word within a string or a comment never causes one.
#include "api/partiql/hints.h"

#include <algorithm>
#include <array>

#include "api/partiql/parser.h"
#include "api/partiql/statement_tokens.h"
#include "api/partiql/words.h"
#include "model/suggestions.h"
#include "model/text.h"

namespace stator::partiql {
namespace {

struct WordHint {
  std::string_view words;
  const char* hint;
};

constexpr std::array kFirstWordHints{
    WordHint{"CREATE", "PartiQL does not define tables or indexes: use `stator table create NAME --key ATTRIBUTE`"},
    WordHint{"ALTER", "PartiQL does not change tables, and new attributes need no change: for indexes use `stator table update`"},
    WordHint{"DROP TRUNCATE", "PartiQL does not delete or empty tables: use `stator table delete NAME`"},
    WordHint{"BEGIN START COMMIT ROLLBACK", "each statement commits by itself; an SDK's ExecuteTransaction runs several as one"},
    WordHint{"SHOW USE DESCRIBE DESC",
             "there are only tables: `stator table list` lists them, and `stator table describe NAME` shows one"},
    WordHint{"EXPLAIN", "there is no EXPLAIN: a SELECT scans the table unless its WHERE gives the partition key with = or IN"},
    WordHint{"REPLACE UPSERT MERGE", "INSERT adds an item and UPDATE changes one; an SDK's PutItem does either"},
};

constexpr std::array kClauseHints{
    WordHint{"LIMIT OFFSET FETCH",
             "PartiQL has no LIMIT, and rows cannot be skipped; in `stator sql`, a SELECT can end with LIMIT and a whole number"},
    WordHint{"JOIN UNION INTERSECT EXCEPT", "a statement reads one table: run a SELECT for each"},
    WordHint{"HAVING DISTINCT", "rows are not grouped: export them with `stator sql -o csv`, and group them elsewhere"},
    WordHint{"LIKE ILIKE", "there is no LIKE: write begins_with(attribute, 'text') or contains(attribute, 'text')"},
    WordHint{"VALUES", "an item is written as a map: INSERT INTO Music VALUE {'Artist': 'Kraftwerk', 'Year': 1974}"},
    WordHint{"AS", "attributes and tables cannot be renamed: leave out AS"},
};

std::string first_word_hint(const StatementTokens& tokens) {
  if (tokens.kind(0) != TokenKind::kWord || tokens.is_one_of(0, "SELECT INSERT UPDATE DELETE FROM EXISTS")) return {};
  for (const WordHint& one : kFirstWordHints) {
    if (tokens.is_one_of(0, one.words)) return one.hint;
  }
  return "a statement begins with SELECT, INSERT, UPDATE or DELETE" +
         model::did_you_mean(model::closest_word(tokens.text(0), {"SELECT", "INSERT", "UPDATE", "DELETE", "SHOW", "DESCRIBE"}));
}

// For what SQL has and PartiQL lacks.
std::string clause_hint(const StatementTokens& tokens, size_t at) {
  const bool is_call = tokens.kind(at + 1) == TokenKind::kLeftParen;
  if (is_call && tokens.is_one_of(at, "COUNT"))
    return "PartiQL has no COUNT; in `stator sql`, only rows can be counted, by SELECT COUNT(*) FROM ...";
  if ((is_call && tokens.is_one_of(at, "SUM AVG MIN MAX")) || (tokens.is_one_of(at, "GROUP") && tokens.is_one_of(at + 1, "BY")))
    return "there are no aggregates: export the rows with `stator sql -o csv`, and compute them elsewhere";
  if (tokens.is_one_of(at, "TOP") && tokens.kind(at + 1) == TokenKind::kNumber) return kClauseHints.front().hint;
  if (at > 0 && tokens.kind(at - 1) == TokenKind::kLeftParen && tokens.is_one_of(at, "SELECT") && !tokens.is_one_of(0, "EXISTS"))
    return "there are no subqueries: run the inner SELECT first, and list its values in IN (...)";
  for (const WordHint& one : kClauseHints) {
    if (tokens.is_one_of(at, one.words) && !tokens.is_comparison(at + 1)) return one.hint;
  }
  return {};
}

// For names that are quoted as in other databases, or need quotes and have none.
std::string name_hint(const StatementTokens& tokens, size_t at) {
  const bool is_table = at > 0 && tokens.is_one_of(at - 1, "FROM INTO UPDATE");
  if (tokens.kind(at) == TokenKind::kIon || (is_table && tokens.kind(at) == TokenKind::kString))
    return "names take double quotes, as in \"my-table\", and text takes single quotes";
  if (tokens.kind(at) != TokenKind::kWord) return {};
  if (is_table && tokens.kind(at + 1) == TokenKind::kMinus)
    return "a name with a hyphen needs double quotes: \"" + tokens.text_until_space(at) + "\"";
  const bool is_listed = tokens.kind(at + 1) == TokenKind::kComma || tokens.is_one_of(at + 1, "FROM");
  const bool is_used_as_name = is_table || is_listed || tokens.is_comparison(at + 1) || tokens.is_one_of(at + 1, "IS IN BETWEEN");
  const WordClass kind = word_class(tokens.text(at));
  // After a name, DESC and its like have their own meaning.
  const bool follows_name =
      at > 0 && tokens.is_name(at - 1) && (tokens.kind(at - 1) != TokenKind::kWord || is_name(tokens.text(at - 1)));
  const bool is_keyword = kind == WordClass::kKeyword || (kind == WordClass::kSpecial && !follows_name);
  if (!is_keyword || !is_used_as_name || tokens.is_one_of(at, "SELECT DELETE FROM WHERE SET")) return {};
  return tokens.text(at) + " is a keyword: as a name it needs double quotes, \"" + tokens.text(at) + "\"";
}

// For a name in double quotes where a value is usual.
std::string quotes_hint(const StatementTokens& tokens) {
  bool in_list = false;
  for (size_t at = 1; at < tokens.size(); ++at) {
    const TokenKind before = tokens.kind(at - 1);
    if (tokens.is_one_of(at - 1, "IN") || tokens.is_one_of(at - 1, "BEGINS_WITH CONTAINS")) in_list = true;
    if (before == TokenKind::kRightParen || before == TokenKind::kRightBracket) in_list = false;
    const bool is_value = tokens.is_comparison(at - 1) || before == TokenKind::kColon || tokens.is_one_of(at - 1, "BETWEEN") ||
                          tokens.kind(at + 1) == TokenKind::kColon ||
                          (in_list && (before == TokenKind::kComma || tokens.is_one_of(at - 2, "IN")));
    if (is_value && tokens.kind(at) == TokenKind::kQuotedName)
      return "\"" + tokens.text(at) + "\" in double quotes is the name of an attribute; text takes single quotes: '" +
             tokens.text(at) + "'";
  }
  return {};
}

// For a key attribute that is written in another case.
std::string key_case_hint(const StatementTokens& tokens, const std::vector<std::string>& keys) {
  for (size_t at = 0; at < tokens.size(); ++at) {
    const bool is_attribute = tokens.is_name(at) ? tokens.is_comparison(at + 1) : tokens.kind(at + 1) == TokenKind::kColon;
    if (!is_attribute || std::ranges::count(keys, tokens.text(at)) != 0) continue;
    for (const std::string& key : keys) {
      if (model::equals_ignoring_case(key, tokens.text(at)))
        return "names are case-sensitive: the key is " + key + ", not " + tokens.text(at);
    }
  }
  return {};
}

std::string syntax_hint(std::string_view statement) {
  const StatementTokens tokens(statement);
  if (tokens.size() == 0) return "look for a quote that is not closed; within text, a quote is written twice: 'it''s'";
  if (std::string hint = first_word_hint(tokens); !hint.empty()) return hint;
  for (const auto hint_at : {clause_hint, name_hint}) {
    for (size_t at = 0; at < tokens.size(); ++at) {
      if (std::string hint = hint_at(tokens, at); !hint.empty()) return hint;
    }
  }
  return quotes_hint(tokens);
}

std::string outcome_hint(std::string_view statement, const Statement& parsed, const std::vector<std::string>& keys,
                         std::string_view error_type, std::string_view error_message) {
  if (error_type.starts_with("DuplicateItem")) return "an item with this key exists: UPDATE changes it";
  const bool is_invalid = error_type == "ValidationException";
  const bool condition_failed = error_type == "ConditionalCheckFailedException";
  if (!error_type.empty() && !is_invalid && !condition_failed) return {};
  const StatementTokens tokens(statement);
  if (std::string hint = quotes_hint(tokens); !hint.empty()) return hint;
  if (std::string hint = key_case_hint(tokens, keys); !hint.empty()) return hint;
  if (condition_failed) return "no item has this key and meets the rest of the WHERE; INSERT adds an item";
  if (is_invalid && error_message.find("ORDER BY") != std::string_view::npos)
    return "ORDER BY sorts by the sort key, and needs a WHERE that gives the partition key with = or IN";
  const bool lacks_key = error_message.find("all key attributes") != std::string_view::npos ||
                         error_message.starts_with("Key attribute should be present");
  if (is_invalid && lacks_key && parsed.writes() && !keys.empty())
    return "a statement writes one item, and has to give its whole key: " + model::joined(keys, " and ") +
           (parsed.kind == StatementKind::kInsert ? "" : "; `stator sql --all` changes every item that matches");
  for (size_t at = 0; error_type.empty() && at < tokens.size(); ++at) {
    if (tokens.is_one_of(at, "IS") && tokens.is_one_of(at + 1, "NULL"))
      return "IS NULL finds stored nulls; IS MISSING finds items without the attribute";
  }
  return {};
}

}  // namespace

std::string statement_hint(std::string_view statement, std::string_view error_type, std::string_view error_message,
                           const HintSources& sources) {
  const auto parsed = parse_statement(statement, {});
  if (!parsed) return error_type == "ValidationException" ? syntax_hint(statement) : "";
  if (error_type == "ResourceNotFoundException") return missing_table_hint(parsed->table, sources.tables());
  return outcome_hint(statement, *parsed, sources.keys(parsed->table), error_type, error_message);
}

std::string missing_table_hint(const std::string& name, const std::optional<std::vector<std::string>>& tables) {
  if (!tables || name.starts_with("arn:")) return "the table " + name + " was not found";
  if (std::ranges::count(*tables, name) != 0) return "the table " + name + " is being created or deleted";
  return "there is no table " + name + model::did_you_mean(model::closest_word(name, *tables)) +
         (tables->empty() ? "; this server has no tables" : "; names are case-sensitive");
}

}  // namespace stator::partiql
