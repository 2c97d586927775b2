// The options of `stator export`.
#include <CLI/CLI.hpp>
#include <utility>

#include "cli/data/export_command.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<ExportCommand, Message> read_export_command(const std::vector<std::string>& arguments, std::string_view program) {
  ExportCommand command;
  CLI::App app{"Write a table's items as DynamoDB JSON, which `stator import` reads back exactly"};
  app.name(std::string(program) + " export");
  std::string table_flag;
  const CLI::Option* first =
      app.add_option("TABLE", command.table, "The table, or only FOLDER/ for all tables")->check(refuse_empty_value);
  const CLI::Option* second =
      app.add_option("file", command.file, "A new file, or FOLDER/ for the definition too [standard output]")
          ->check(refuse_empty_value);
  app.add_option("-t,--table", table_flag, "The table, in place of the argument")->check(refuse_empty_value);
  app.add_flag("--plain-json", command.plain_json, "Write JSON without type names, for tools such as DuckDB and pandas");
  app.add_flag("--force", command.force, "Replace files that exist");
  add_output_option(app, command.json)->description("Format of the summary, which is printed if FILE is given [text]");
  add_service_options(app, command.service);
  app.footer(
      "Examples:\n  stator export Music Music.jsonl\n  stator export seed/\n  stator export Music | gzip > Music.jsonl.gz");
  if (auto stopped = parse_options(app, arguments, "export: ")) return model::Failure(std::move(*stopped));
  if (table_flag.empty() ? first->count() == 0 : second->count() != 0)
    return usage_error("export: name one table, as in `stator export Music Music.jsonl`");
  if (table_flag.empty() && second->count() == 0 && command.table.ends_with('/')) command.file = std::exchange(command.table, {});
  if (table_flag.empty()) return command;
  if (first->count() != 0) command.file = command.table;
  command.table = table_flag;
  return command;
}

}  // namespace stator::cli
