// Where statements come from, and to whom they go.
#include "cli/sql/sql.h"

#include <unistd.h>

#include <clocale>
#include <cstdio>
#include <fstream>
#include <iostream>

#include "cli/client/terminal_width.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/sql/bulk_statement.h"
#include "cli/sql/sql_prompt.h"
#include "cli/sql/sql_script.h"
#include "cli/sql/sql_session.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

int sql_error(const std::string& text) {
  std::fprintf(stderr, "stator: sql: %s\n", printable(text).c_str());
  return 1;
}

// Stops at the first one that fails: those after it may build upon it.
bool run_all(SqlSession& session, std::string text) {
  for (const std::string& statement : take_statements(text)) {
    if (says_something(statement) && !session.run(statement)) return false;
  }
  return !says_something(text) || session.run(text);
}

// `name`: of the script, in messages.
int run_stream(SqlSession& session, std::istream& input, const std::string& name) {
  bool failed = false;
  const auto read = read_script(input, [&](const ScriptStep& step) {
    if (step.is_command && step.text.starts_with("\\q")) return false;
    session.set_place(name + ", line " + std::to_string(step.line));
    failed = !(step.is_command ? session.command(step.text) : session.run(step.text));
    return !failed;
  });
  if (!read) return sql_error(name + ": " + read.error().to_string());
  return failed ? 1 : 0;
}

int run_prompt(SqlSession& session, const Environment& environment) {
  const std::string home = environment("HOME").value_or("");
  SqlPrompt prompt(session, environment("STATOR_HISTORY").value_or(home.empty() ? "" : home + "/.stator_history"));
  std::string text;
  while (auto line = prompt.read_line(says_something(text) ? "   ...> " : "stator> ")) {
    if (!says_something(text)) {
      text.clear();
      const std::string word = line->substr(0, line->find_last_not_of("; ") + 1);
      if (word == "exit" || word == "quit" || line->starts_with("\\q")) return 0;
      if (word == "help") *line = "\\?";
      if (line->starts_with('\\')) {
        prompt.remember(*line);
        session.command(*line);
        continue;
      }
    }
    text += *line + "\n";
    for (const std::string& statement : take_statements(text)) {
      if (!says_something(statement)) continue;
      prompt.remember(statement);
      session.run(statement);
    }
  }
  std::fputs("\n", stderr);
  return 0;
}

}  // namespace

int run_sql(const SqlCommand& command, const Environment& environment) {
  // For the widths of characters; a terminal that says nothing of its language shows UTF-8 all the same.
  if (std::setlocale(LC_CTYPE, "") == nullptr || MB_CUR_MAX == 1) std::setlocale(LC_CTYPE, "C.UTF-8");
  const auto server = find_server(command, environment);
  if (!server) return print_message(server.error());
  if (command.all) return run_bulk_statement(command, *server);
  ServiceClient client(*server, Retries::kRejected);
  const bool prompts = !command.statement && !command.file && isatty(STDIN_FILENO) != 0;
  SqlSession session(client,
                     {command.output, prompts, terminal_width, prompts || (command.statement && isatty(STDERR_FILENO) != 0)});
  if (command.statement) {
    if (command.statement->starts_with('\\')) return session.command(*command.statement) ? 0 : 1;
    return run_all(session, *command.statement) ? 0 : 1;
  }
  if (command.file && *command.file != "-") {
    std::ifstream file(*command.file);
    if (!file) return sql_error(*command.file + " cannot be read");
    return run_stream(session, file, *command.file);
  }
  if (!prompts) return run_stream(session, std::cin, "standard input");
  session.greet(server->endpoints.front().host_header());
  return run_prompt(session, environment);
}

}  // namespace stator::cli
