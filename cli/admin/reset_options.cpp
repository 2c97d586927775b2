// The options of `stator reset`.
#include <CLI/CLI.hpp>

#include "cli/admin/reset_command.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<ResetCommand, Message> read_reset_command(const std::vector<std::string>& arguments, std::string_view program) {
  ResetCommand command;
  CLI::App app{"Return a server that was started with --dev to the tables and data of --init, and end its faults"};
  app.name(std::string(program) + " reset");
  add_output_option(app, command.json);
  add_admin_flags(app, command.admin);
  app.get_option("--admin")->excludes("--data-dir", "--endpoint");
  app.footer("Examples:\n  stator reset\n  stator reset --endpoint-url http://127.0.0.1:8000");
  if (auto stopped = parse_options(app, arguments, "reset: ")) return model::Failure(std::move(*stopped));
  return command;
}

}  // namespace stator::cli
