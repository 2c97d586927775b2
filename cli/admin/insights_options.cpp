// The options of `stator insights`.
#include "cli/admin/insights_options.h"

#include <CLI/CLI.hpp>

#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<InsightsCommand, Message> read_insights_command(const std::vector<std::string>& arguments,
                                                              std::string_view program) {
  InsightsCommand command;
  CLI::App app{"Show a table's most used and most throttled keys of the last minutes"};
  app.name(std::string(program) + " insights");
  app.add_option("table", command.table, "The table; `stator table update --insights on` starts the counting")->required();
  app.add_option("--index", command.index, "Show this global secondary index instead")->take_last();
  app.add_option("--top", command.top, "Keys in each list, up to 100 [10]")->take_last()->check(CLI::Range(1, 100));
  add_output_option(app, command.json);
  app.footer("Examples:\n  stator insights Music --top 20");
  add_admin_flags(app, command.admin);
  if (auto stopped = parse_options(app, arguments, "insights: ")) return model::Failure(std::move(*stopped));
  return command;
}

}  // namespace stator::cli
