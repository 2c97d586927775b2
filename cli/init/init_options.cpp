// The options of `stator init`. They have the names and variables of the server's settings, so that they can be copied.
#include <CLI/CLI.hpp>

#include "cli/init/init_command.h"
#include "cli/options/parse_options.h"
#include "model/text.h"

namespace stator::cli {

model::Result<InitCommand, Message> read_init_command(const std::vector<std::string>& arguments, std::string_view program) {
  InitCommand command;
  InitConfig& config = command.config;
  std::vector<std::string> paths;
  std::string parameters, functions, text_columns, dates, decimal;
  CLI::App app{"Apply a project's tables, items and triggers to a running server; existing data stays"};
  app.name(std::string(program) + " init");
  app.add_option("path", paths, "A project's folder, or a file that defines tables [.]");
  app.add_flag("--dry-run", command.dry_run, "Only show what the project defines, and how a running server differs");
  add_setting_option(app, *find_setting("init-parameter"), parameters)->envname("STATOR_INIT_PARAMETER");
  add_setting_option(app, *find_setting("init-function"), functions)->envname("STATOR_INIT_FUNCTION");
  app.add_option("--init-stack-name", config.stack_name, "Name of the stack; for the CDK, the stack to read")
      ->envname("STATOR_INIT_STACK_NAME");
  app.add_option("--init-stage", config.stage, "Stage of Serverless or the CDK, or environment of samconfig")
      ->envname("STATOR_INIT_STAGE");
  add_setting_option(app, *find_setting("init-text"), text_columns)->envname("STATOR_INIT_TEXT");
  add_setting_option(app, *find_setting("init-dates"), dates)->envname("STATOR_INIT_DATES");
  add_setting_option(app, *find_setting("init-decimal"), decimal)->envname("STATOR_INIT_DECIMAL");
  add_output_option(app, command.json);
  add_service_options(app, command.service);
  app.footer(
      "Examples:\n  stator init .\n  stator init . --init-function Mailer=http://127.0.0.1:3001/mail\n"
      "  stator init --dry-run template.yaml --init-parameter Stage=test");
  if (auto stopped = parse_options(app, arguments, "init: ")) return model::Failure(std::move(*stopped));
  if (const SettingError wrong = set_init_parameters(config, parameters); !wrong.empty()) return usage_error("init: " + wrong);
  if (const SettingError wrong = set_init_functions(config, functions); !wrong.empty())
    return usage_error("init: --init-function: " + wrong);
  if (const SettingError wrong = set_init_dates(config, dates); !wrong.empty())
    return usage_error("init: --init-dates: " + wrong);
  if (const SettingError wrong = set_init_decimal(config, decimal); !wrong.empty())
    return usage_error("init: --init-decimal: " + wrong);
  set_init_text_columns(config, text_columns);
  config.path = paths.empty() ? "." : model::joined(paths, "\n");
  return command;
}

}  // namespace stator::cli
