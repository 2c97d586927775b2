// CLI11 reads the flags; `-c`, `-f` and `-o` are those of psql and its kin.
#include "cli/sql/sql_options.h"

#include <CLI/CLI.hpp>

#include "cli/options/output_file.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<SqlCommand, Message> read_sql_command(const std::vector<std::string>& arguments, std::string_view program) {
  SqlCommand command;
  std::string statement;
  std::string file;
  std::string output = "table";
  CLI::App app{"Query and change tables with PartiQL"};
  app.name(std::string(program) + " sql");
  app.add_option("statement", statement, "Statements, separated by semicolons [a prompt, or standard input]");
  app.add_option("-c,--command", statement, "The same as the argument")->type_name("STATEMENT");
  app.add_option("-o,--output", output, "Output format; text is the same as table [table]")
      ->take_last()
      ->check(CLI::IsMember({"table", "text", "csv", "json", "plain-json"}));
  app.add_option("-f,--file", file, "File with statements, each ended by a semicolon");
  auto* all = app.add_flag("--all", command.all, "Apply one UPDATE or DELETE to every item that matches");
  app.add_flag("--dry-run", command.dry_run, "With --all, only count the items")->needs(all);
  app.add_option("--rate", command.rate, "With --all, items to write per second [no limit]")
      ->check(CLI::Range(int64_t{1}, int64_t{1'000'000'000}))
      ->needs(all);
  app.add_option("--state-file", command.state_file, "With --all, where progress is saved [./stator-sql.json]")
      ->check(refuse_empty_value)
      ->needs(all);
  add_service_options(app, command);
  app.footer(
      "At the prompt, \\? lists the commands.\n\nExamples:\n  stator sql\n  stator sql 'SELECT * FROM Music' -o csv\n"
      "  stator sql --all --dry-run 'DELETE FROM Music WHERE Plays = 0'");
  if (auto stopped = parse_options(app, arguments, "sql: ")) return model::Failure(std::move(*stopped));
  command.output = output == "csv" ? SqlOutput::kCsv : output == "json" ? SqlOutput::kJson : SqlOutput::kTable;
  if (output == "plain-json") command.output = SqlOutput::kPlainJson;
  if (!statement.empty()) command.statement = std::move(statement);
  if (!file.empty()) command.file = std::move(file);
  if (command.statement && command.file) return usage_error("sql: give a statement or --file, not both");
  if (command.all && !command.statement) return usage_error("sql: --all needs one UPDATE or DELETE as an argument");
  if (command.all && command.output != SqlOutput::kTable && command.output != SqlOutput::kJson)
    return usage_error("sql: --all prints only counts, as text or with -o json");
  if (const auto named = check_output_name(command.state_file, OutputFormat::kJson); !named)
    return usage_error("sql: --state-file " + named.error());
  return command;
}

}  // namespace stator::cli
