// The options of `stator init`. They have the names and variables of the server's settings, so that they can be copied.
#include <CLI/CLI.hpp>

#include "cli/init/init_command.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<InitCommand, Message> read_init_command(const std::vector<std::string>& arguments, std::string_view program) {
  InitCommand command;
  InitConfig& config = command.config;
  config.path = ".";
  std::string parameters;
  bool dry_run = false;
  CLI::App app{"Show the tables and items that --init would create"};
  app.name(std::string(program) + " init");
  app.add_option("path", config.path, "A project's folder, or a file that defines tables [.]");
  app.add_flag("--dry-run", dry_run, "Create nothing; required");
  add_setting_option(app, *find_setting("init-parameter"), parameters)->envname("STATOR_INIT_PARAMETER");
  app.add_option("--init-stack-name", config.stack_name, "Name of the stack; for the CDK, the stack to read")
      ->envname("STATOR_INIT_STACK_NAME");
  app.add_option("--init-stage", config.stage, "Stage of Serverless or the CDK, or environment of samconfig")
      ->envname("STATOR_INIT_STAGE");
  add_output_option(app, command.json);
  app.footer("Examples:\n  stator init --dry-run .\n  stator init --dry-run template.yaml --init-parameter Stage=test");
  if (auto stopped = parse_options(app, arguments, "init: ")) return model::Failure(std::move(*stopped));
  if (const SettingError wrong = set_init_parameters(config, parameters); !wrong.empty()) return usage_error("init: " + wrong);
  if (!dry_run)
    return usage_error(
        "init: give --dry-run to see the tables, or create them with `stator serve --init PATH` or `stator cluster start --init "
        "PATH`");
  return command;
}

}  // namespace stator::cli
