// The options of `stator stop`.
#include <CLI/CLI.hpp>

#include "cli/cluster/commands/background_server.h"
#include "cli/options/parse_options.h"
#include "cli/options/service_options.h"

namespace stator::cli {

model::Result<StopCommand, Message> read_stop_command(const std::vector<std::string>& arguments, std::string_view program) {
  StopCommand command;
  CLI::App app{"Stop the server or cluster that was started in this folder, and wait for it"};
  app.name(std::string(program) + " stop");
  app.add_option("--data-dir", command.data_dir, kDataDirOptionHelp)->check(refuse_empty_value);
  app.add_option("--endpoint,--endpoint-url", command.endpoint, "One of several servers that were started in this folder")
      ->check(refuse_empty_value);
  add_output_option(app, command.json);
  app.footer("Examples:\n  stator stop\n  stator stop --data-dir /srv/stator");
  if (auto stopped = parse_options(app, arguments, "stop: ")) return model::Failure(std::move(*stopped));
  return command;
}

}  // namespace stator::cli
