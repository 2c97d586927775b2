// The options of `stator export`.
#include <CLI/CLI.hpp>

#include "cli/data/export_command.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<ExportCommand, Message> read_export_command(const std::vector<std::string>& arguments, std::string_view program) {
  ExportCommand command;
  CLI::App app{"Write a table's items as DynamoDB JSON, which `stator import` reads back exactly"};
  app.name(std::string(program) + " export");
  app.add_option("table", command.table, "The table")->required();
  app.add_option("file", command.file, "A new file [standard output]")->check(refuse_empty_value);
  add_output_option(app, command.json)->description("Format of the summary, which is printed if FILE is given [text]");
  add_service_options(app, command.service);
  app.footer("Examples:\n  stator export Music Music.jsonl\n  stator export Music | gzip > Music.jsonl.gz");
  if (auto stopped = parse_options(app, arguments, "export: ")) return model::Failure(std::move(*stopped));
  return command;
}

}  // namespace stator::cli
