// libedit through its interface like readline's, whose callbacks have no argument to give: hence the one pointer here.
#include "cli/sql/sql_prompt.h"

#include <editline/readline.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <cstring>

#include "api/partiql/words.h"
#include "cli/client/sql_output.h"
#include "model/text.h"

namespace stator::cli {
namespace {

constexpr int kHistoryMax = 1000;

constexpr std::array<const char*, 36> kWords = {"SELECT",
                                                "FROM",
                                                "WHERE",
                                                "AND",
                                                "OR",
                                                "NOT",
                                                "IN",
                                                "BETWEEN",
                                                "IS",
                                                "MISSING",
                                                "NULL",
                                                "ORDER BY",
                                                "ASC",
                                                "DESC",
                                                "INSERT INTO",
                                                "VALUE",
                                                "UPDATE",
                                                "SET",
                                                "REMOVE",
                                                "DELETE FROM",
                                                "RETURNING",
                                                "ALL OLD *",
                                                "ALL NEW *",
                                                "MODIFIED OLD *",
                                                "MODIFIED NEW *",
                                                "begins_with(",
                                                "contains(",
                                                "size(",
                                                "attribute_type(",
                                                "attribute_exists(",
                                                "if_not_exists(",
                                                "list_append(",
                                                "set_add(",
                                                "set_delete(",
                                                "true",
                                                "false"};

SqlSession* completed_for = nullptr;

char* next_completion(const char* /*word*/, int state) {
  static std::vector<std::string> found;
  static size_t at = 0;
  if (state == 0) {
    const std::string line(rl_line_buffer, static_cast<size_t>(rl_point));
    const size_t from = line.find_last_of(" \t\n,()[]{}=<>") + 1;  // 0 where there is none
    found = completions(line.substr(0, from), line.substr(from), completed_for->tables(), completed_for->attributes());
    at = 0;
  }
  return at < found.size() ? strdup(found[at++].c_str()) : nullptr;
}

char** complete(const char* word, int /*start*/, int /*end*/) {
  rl_attempted_completion_over = 1;  // never a file's name
  rl_completion_append_character = '\0';
  return rl_completion_matches(word, next_completion);
}

bool begins_with(const std::string& text, const std::string& beginning) {
  return text.size() >= beginning.size() && partiql::is_word(std::string_view(text).substr(0, beginning.size()), beginning);
}

std::string in_name_quotes(const std::string& name) {
  std::string out = "\"";
  for (const char c : name) {
    if (c == '"') out.push_back(c);
    out.push_back(c);
  }
  return out + "\"";
}

// Names that are no words of their own stand in quotes.
std::string as_name(const std::string& name) {
  const bool plain =
      partiql::is_name(name) && !name.empty() && (name[0] < '0' || name[0] > '9') &&
      std::ranges::all_of(name, [](char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '$'; });
  return plain ? name : in_name_quotes(name);
}

}  // namespace

std::vector<std::string> completions(const std::string& before, const std::string& word, const std::set<std::string>& tables,
                                     const std::set<std::string>& attributes) {
  std::string last;  // the word before
  const size_t end = before.find_last_not_of(" \t\n");
  if (end != std::string::npos)
    last = before.substr(before.find_last_of(" \t\n", end) + 1, end - before.find_last_of(" \t\n", end));
  const bool table =
      partiql::is_word(last, "FROM") || partiql::is_word(last, "INTO") || partiql::is_word(last, "UPDATE") || last == "\\d";
  std::vector<std::string> found;
  const std::string bare = word.substr(word.starts_with('"') ? 1 : 0);
  const auto add_names = [&](const std::set<std::string>& names) {
    for (const std::string& name : names) {
      // Whoever writes items names attributes too: none of them may speak to the terminal.
      if (!name.starts_with(bare) || printable(name) != name) continue;
      found.push_back(last == "\\d" ? name : bare == word ? as_name(name) : in_name_quotes(name));
    }
  };
  add_names(table ? tables : attributes);
  if (table || word.empty() || bare != word) return found;
  for (const char* keyword : kWords) {
    if (!begins_with(keyword, word)) continue;
    std::string text(keyword);
    // In the case that was begun.
    if (std::islower(static_cast<unsigned char>(word[0]))) text = model::lower_case(text);
    found.push_back(std::move(text));
  }
  return found;
}

SqlPrompt::SqlPrompt(SqlSession& session, std::string history_file) : history_file_(std::move(history_file)) {
  completed_for = &session;
  rl_initialize();
  rl_readline_name = const_cast<char*>("stator");
  rl_attempted_completion_function = complete;
  // libedit looks at the first of them where readline looks at the second. Without quotes: a quoted name is one word.
  static char word_breaks[] = " \t\n,()[]{}=<>";
  rl_basic_word_break_characters = word_breaks;
  rl_completer_word_break_characters = word_breaks;
  using_history();
  stifle_history(kHistoryMax);
  if (!history_file_.empty()) read_history(history_file_.c_str());
}

SqlPrompt::~SqlPrompt() {
  if (!history_file_.empty()) {
    const mode_t before = umask(077);  // statements hold what is in the tables
    write_history(history_file_.c_str());
    umask(before);
  }
  completed_for = nullptr;
}

std::optional<std::string> SqlPrompt::read_line(const char* prompt) {
  char* line = readline(prompt);
  if (line == nullptr) return std::nullopt;
  std::string out(line);
  std::free(line);
  return out;
}

void SqlPrompt::remember(std::string statement) {
  std::ranges::replace(statement, '\n', ' ');
  const size_t from = statement.find_first_not_of(' ');
  if (from != std::string::npos) add_history(statement.c_str() + from);
}

}  // namespace stator::cli
